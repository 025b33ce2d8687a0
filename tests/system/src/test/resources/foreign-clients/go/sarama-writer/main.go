// SPDX-License-Identifier: Apache-2.0

// Writes the lines it gets with Sarama until there are no more: sarama-writer HOST:PORT,... TOPIC ACKS, where ACKS is idempotent, all, 1 or 0. Says of each what became of it.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	"foreign-clients/records"
	"github.com/IBM/sarama"
)

var acks = map[string]sarama.RequiredAcks{
	"idempotent": sarama.WaitForAll, "all": sarama.WaitForAll, "1": sarama.WaitForLocal, "0": sarama.NoResponse,
}

func main() {
	sarama.Logger = log.New(os.Stderr, "", log.Ltime)
	config := sarama.NewConfig()
	config.Producer.RequiredAcks = acks[os.Args[3]]
	config.Producer.Return.Successes = true
	config.Metadata.RefreshFrequency = time.Second
	if os.Args[3] == "idempotent" {
		config.Producer.Idempotent = true
		config.Net.MaxOpenRequests = 1
	}
	producer, err := sarama.NewAsyncProducer(strings.Split(os.Args[1], ","), config)
	records.Must("producer", err)
	var told sync.WaitGroup
	told.Add(2)
	go func() {
		defer told.Done()
		for written := range producer.Successes() {
			fmt.Printf("ok %s\n", written.Value)
		}
	}()
	go func() {
		defer told.Done()
		for refused := range producer.Errors() {
			fmt.Printf("failed %s %v\n", refused.Msg.Value, refused.Err)
		}
	}()
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		producer.Input() <- &sarama.ProducerMessage{Topic: os.Args[2], Value: sarama.StringEncoder(lines.Text())}
	}
	producer.AsyncClose()
	told.Wait()
}
