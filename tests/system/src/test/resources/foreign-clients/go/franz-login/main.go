// SPDX-License-Identifier: Apache-2.0

// Writes one record with franz-go, with a token from a log-in service: franz-login HOST:PORT TOPIC URL-OF-TOKENS.
// Says "ok", or "refused" and what it was told.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"foreign-clients/records"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"golang.org/x/oauth2/clientcredentials"
)

func main() {
	address, topic, tokens := os.Args[1], os.Args[2], os.Args[3]
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	service := clientcredentials.Config{ClientID: "robot", ClientSecret: "s3cret", TokenURL: tokens}
	login := oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		token, err := service.Token(ctx)
		records.Must("token", err)
		return oauth.Auth{Token: token.AccessToken}, nil
	})
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.DefaultProduceTopic(topic), kgo.AllowAutoTopicCreation(), kgo.SASL(login))
	records.Must("client", err)
	defer client.Close()
	if refusal := client.Ping(ctx); refusal != nil {
		fmt.Println("refused", refusal)
		return
	}
	records.Must("produce", client.ProduceSync(ctx, kgo.StringRecord("hello")).FirstErr())
	fmt.Println("ok")
}
