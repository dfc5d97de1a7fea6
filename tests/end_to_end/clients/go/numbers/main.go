// A franz-go producer with its defaults, for proxy/test_order.py: numbers BOOTSTRAP TOPIC RECORDS PER_SECOND.
// It fails unless every record is acknowledged.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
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
	records, perSecond := must(strconv.Atoi(os.Args[3])), must(strconv.Atoi(os.Args[4]))
	client := must(kgo.NewClient(kgo.SeedBrokers(os.Args[1]), kgo.DefaultProduceTopic(os.Args[2])))
	defer client.Close()
	pace := time.Tick(time.Second / time.Duration(perSecond))
	for index := range records {
		<-pace
		client.Produce(context.Background(), kgo.StringRecord(fmt.Sprintf("record-%d;", index)),
			func(record *kgo.Record, err error) { must(record, err) })
	}
	must(0, client.Flush(context.Background()))
	fmt.Printf("{\"acknowledged\":%d}\n", records)
}
