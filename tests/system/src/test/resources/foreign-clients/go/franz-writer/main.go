// SPDX-License-Identifier: Apache-2.0

// Writes the lines it gets with franz-go until there are no more: franz-writer HOST:PORT,... TOPIC ACKS, where ACKS is idempotent, all, 1 or 0. Says of each what became of it.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"foreign-clients/records"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

var acks = map[string][]kgo.Opt{
	"idempotent": {},
	"all":        {kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.AllISRAcks())},
	"1":          {kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())},
	"0":          {kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck())},
}

func main() {
	client, err := kgo.NewClient(append(acks[os.Args[3]],
		kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.DefaultProduceTopic(os.Args[2]), kgo.MetadataMaxAge(time.Second), kgo.MetadataMinAge(250*time.Millisecond),
		kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), // its own goes to another partition after 64 KiB only
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, nil)))...)
	records.Must("producer", err)
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		client.Produce(context.Background(), kgo.StringRecord(lines.Text()), func(record *kgo.Record, err error) {
			if err == nil {
				fmt.Printf("ok %s\n", record.Value)
			} else {
				fmt.Printf("failed %s %v\n", record.Value, err)
			}
			if errors.Is(err, kerr.UnknownTopicID) {
				// By its own decision franz-go does not write to a topic that was made again before it is told to.
				go client.PurgeTopicsFromProducing(os.Args[2])
			}
		})
	}
	records.Must("flush", client.Flush(context.Background()))
	client.Close()
}
