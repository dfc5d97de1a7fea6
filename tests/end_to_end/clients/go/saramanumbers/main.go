// An idempotent sarama producer with its default retries, for proxy/test_order.py: saramanumbers BOOTSTRAP TOPIC.
// It writes up to 50 records a second until its standard input ends, and lists those that it has given up.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	config := sarama.NewConfig()
	// sarama refuses idempotence without the next two, and a synchronous producer without the last.
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	config.Producer.Return.Successes = true
	producer := must(sarama.NewSyncProducer([]string{os.Args[1]}, config))
	defer producer.Close()
	var hasEnded atomic.Bool
	go func() {
		must(io.ReadAll(os.Stdin))
		hasEnded.Store(true)
	}()
	records, failed := 0, []int{}
	for pace := time.Tick(20 * time.Millisecond); !hasEnded.Load(); records++ {
		<-pace
		value := sarama.StringEncoder(fmt.Sprintf("record-%d;", records))
		if _, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: os.Args[2], Value: value}); err != nil {
			failed = append(failed, records)
		}
	}
	fmt.Printf("{\"acknowledged\":%d,\"failed\":%s}\n", records-len(failed), must(json.Marshal(failed)))
}
