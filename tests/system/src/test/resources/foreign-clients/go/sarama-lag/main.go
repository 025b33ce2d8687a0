// SPDX-License-Identifier: Apache-2.0

// Reads a group's lag every second, as an autoscaler does: sarama-lag HOST:PORT GROUP TOPIC. Prints a line for each try, "lag N" or "error ...".
package main

import (
	"fmt"
	"os"
	"time"

	"foreign-clients/records"
	"github.com/IBM/sarama"
)

func main() {
	client, err := sarama.NewClient([]string{os.Args[1]}, sarama.NewConfig())
	records.Must("client", err)
	admin, err := sarama.NewClusterAdminFromClient(client)
	records.Must("admin", err)
	for now := range time.Tick(time.Second) {
		if sum, err := lag(client, admin, os.Args[2], os.Args[3]); err != nil {
			fmt.Println("error", now.Format(time.TimeOnly), err)
		} else {
			fmt.Println("lag", sum)
		}
	}
}

func lag(client sarama.Client, admin sarama.ClusterAdmin, group, topic string) (int64, error) {
	partitions, err := client.Partitions(topic)
	if err != nil {
		return 0, fmt.Errorf("partitions: %w", err)
	}
	commits, err := admin.ListConsumerGroupOffsets(group, map[string][]int32{topic: partitions})
	if err != nil {
		return 0, fmt.Errorf("commits: %w", err)
	}
	var sum int64
	for _, partition := range partitions {
		commit := commits.GetBlock(topic, partition)
		if commit == nil || commit.Err != sarama.ErrNoError || commit.Offset < 0 {
			return 0, fmt.Errorf("commit of %d: %v", partition, commit)
		}
		end, err := client.GetOffset(topic, partition, sarama.OffsetNewest)
		if err != nil {
			return 0, fmt.Errorf("end of %d: %w", partition, err)
		}
		if end < commit.Offset {
			return 0, fmt.Errorf("end of %d is %d, before the commit %d", partition, end, commit.Offset)
		}
		sum += end - commit.Offset
	}
	return sum, nil
}
