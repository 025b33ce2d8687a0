// SPDX-License-Identifier: Apache-2.0

// franz-go's registry client: takes a subject through its life, and prints "ok".
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"

	"github.com/twmb/franz-go/pkg/sr"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func expect(got any, want string) {
	if fmt.Sprint(got) != want {
		log.Panicf("got %v, want %s", got, want)
	}
}

func main() {
	ctx := context.Background()
	client := must(sr.NewClient(sr.URLs(os.Args[1])))
	const subject = "go/orders-value"
	address := must(client.CreateSchema(ctx, "go-address", sr.Schema{Schema: `{"type":"fixed","name":"Zip","size":5}`}))
	order := sr.Schema{
		Schema:     `["null", "Zip"]`,
		References: []sr.SchemaReference{{Name: "Zip", Subject: address.Subject, Version: address.Version}},
	}
	created := must(client.CreateSchema(ctx, subject, order))
	expect(must(client.LookupSchema(ctx, subject, order)).ID, fmt.Sprint(created.ID))
	expect(must(client.SchemaByID(ctx, created.ID)).References, "[{Zip go-address 1}]")
	expect(must(client.SchemaByVersion(ctx, subject, -1)).Version, "1")
	expect(must(client.SchemaReferences(ctx, address.Subject, 1))[0].Subject, subject)
	expect(len(must(client.SupportedTypes(ctx))), "3")

	other := sr.Schema{Schema: `"int"`}
	check := must(client.CheckCompatibility(sr.WithParams(ctx, sr.Verbose), subject, -1, other))
	expect(!check.Is && len(check.Messages) > 0, "true")
	var rejected *sr.ResponseError
	_, err := client.CreateSchema(ctx, subject, other)
	expect(errors.As(err, &rejected) && rejected.StatusCode == 409, "true")
	expect(client.SetCompatibility(ctx, sr.SetCompatibility{Level: sr.CompatNone}, subject)[0].Err, "<nil>")
	expect(client.Compatibility(ctx, subject)[0].Level, "NONE")
	expect(must(client.CreateSchema(ctx, subject, other)).Version, "2")

	expect(client.SetMode(ctx, sr.ModeReadOnly, subject)[0].Mode, "READONLY")
	expect(client.ResetMode(ctx, subject)[0].Err, "<nil>")
	expect(must(client.DeleteSubject(ctx, subject, sr.SoftDelete)), "[1 2]")
	expect(must(client.DeleteSubject(ctx, subject, sr.HardDelete)), "[1 2]")
	for _, schema := range must(client.AllSchemas(ctx)) {
		expect(schema.Subject == subject, "false")
	}
	fmt.Println("ok")
}
