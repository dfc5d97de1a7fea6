// Delays reads the new records in some partitions of a copy, and prints the milliseconds since `producers` sent each.
package main

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"log"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	broker := flag.String("broker", "", "its address")
	topic := flag.String("topic", "", "its name")
	partitions := flag.Int("partitions", 1, "of the topic")
	step := flag.Int("step", 1, "one of this many partitions is read")
	duration := flag.Duration("duration", time.Second, "of the measurement")
	flag.Parse()

	offsets := map[int32]kgo.Offset{}
	for partition := *step / 2; partition < *partitions; partition += *step {
		offsets[int32(partition)] = kgo.NewOffset().AtEnd()
	}
	client, err := kgo.NewClient(
		kgo.SeedBrokers(*broker), kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{*topic: offsets}))
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	// The first records have also waited for this consumer's connections.
	begin := time.Now().Add(time.Second)
	var delays []time.Duration
	for time.Since(begin) < *duration {
		fetches := client.PollFetches(context.Background())
		now := time.Now()
		if err := fetches.Err(); err != nil {
			log.Fatal(err)
		}
		if now.After(begin) {
			for record := range fetches.RecordsAll() {
				delays = append(delays, now.Sub(time.Unix(0, int64(binary.BigEndian.Uint64(record.Key)))))
			}
		}
	}
	for _, delay := range delays {
		fmt.Println(delay.Seconds() * 1000)
	}
}
