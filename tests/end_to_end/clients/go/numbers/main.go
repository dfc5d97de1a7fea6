// A franz-go producer with its defaults, for proxy/test_order.py: numbers BOOTSTRAP TOPIC.
// It writes 50 records a second until its standard input ends, and fails unless every record is acknowledged.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"os"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	client := must(kgo.NewClient(kgo.SeedBrokers(os.Args[1]), kgo.DefaultProduceTopic(os.Args[2])))
	defer client.Close()
	var hasEnded atomic.Bool
	go func() {
		must(io.ReadAll(os.Stdin))
		hasEnded.Store(true)
	}()
	records := 0
	for pace := time.Tick(20 * time.Millisecond); !hasEnded.Load(); records++ {
		<-pace
		client.Produce(context.Background(), kgo.StringRecord(fmt.Sprintf("record-%d;", records)),
			func(record *kgo.Record, err error) { must(record, err) })
	}
	must(0, client.Flush(context.Background()))
	fmt.Printf("{\"acknowledged\":%d}\n", records)
}
