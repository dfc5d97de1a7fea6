// An idempotent sarama producer with its default retries, for proxy/test_order.py: saramanumbers BOOTSTRAP TOPIC MODE.
// It writes up to 50 records a second until its standard input ends, and lists those that it has given up.
// In the mode `sync`, each record waits for the result of the one before.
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
	// sarama refuses idempotence without the next two, and reports successes only with the last.
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	config.Producer.Return.Successes = true
	producer := must(sarama.NewAsyncProducer([]string{os.Args[1]}, config))
	var hasEnded atomic.Bool
	go func() {
		must(io.ReadAll(os.Stdin))
		hasEnded.Store(true)
	}()
	records, acknowledged, failed := 0, 0, []int{}
	pace := time.Tick(20 * time.Millisecond)
	for isDue := false; !hasEnded.Load() || acknowledged+len(failed) < records; {
		var input chan<- *sarama.ProducerMessage
		if isDue && !hasEnded.Load() && (os.Args[3] != "sync" || acknowledged+len(failed) == records) {
			input = producer.Input()
		}
		value := sarama.StringEncoder(fmt.Sprintf("record-%d;", records))
		select {
		case <-pace:
			isDue = true
		case input <- &sarama.ProducerMessage{Topic: os.Args[2], Value: value, Metadata: records}:
			records, isDue = records+1, false
		case <-producer.Successes():
			acknowledged++
		case failure := <-producer.Errors():
			failed = append(failed, failure.Msg.Metadata.(int))
		}
	}
	fmt.Printf("{\"acknowledged\":%d,\"failed\":%s}\n", acknowledged, must(json.Marshal(failed)))
}
