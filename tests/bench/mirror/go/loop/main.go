// Loop copies a topic at least once, as an application on franz-go would. What no flag sets has franz-go's default.
package main

import (
	"context"
	"flag"
	"log"

	"github.com/twmb/franz-go/pkg/kgo"
)

var codecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(),
	"lz4":  kgo.Lz4Compression(),
	"zstd": kgo.ZstdCompression(),
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	from := flag.String("from", "", "a broker of the source")
	to := flag.String("to", "", "a broker of the destination")
	topic := flag.String("topic", "", "the source's topic")
	into := flag.String("into", "", "the destination's topic, which also names the group")
	linger := flag.Duration("linger", 0, "the producer's linger")
	compression := flag.String("compression", "", "none, lz4 or zstd")
	flag.Parse()

	options := []kgo.Opt{kgo.SeedBrokers(*to), kgo.RecordPartitioner(kgo.ManualPartitioner())}
	if *linger != 0 {
		options = append(options, kgo.ProducerLinger(*linger))
	}
	if *compression != "" {
		options = append(options, kgo.ProducerBatchCompression(codecs[*compression]))
	}
	producer, err := kgo.NewClient(options...)
	check(err)
	consumer, err := kgo.NewClient(
		kgo.SeedBrokers(*from), kgo.ConsumeTopics(*topic), kgo.ConsumerGroup(*into), kgo.AutoCommitMarks())
	check(err)

	ctx := context.Background()
	for {
		fetches := consumer.PollFetches(ctx)
		check(fetches.Err())
		fetches.EachPartition(func(fetched kgo.FetchTopicPartition) {
			for index, record := range fetched.Records {
				// A partition's records are acknowledged in order, so it is enough to mark the last one. A Flush
				// before each commit would be simpler, but it would cut the linger short.
				isLast := index == len(fetched.Records)-1
				copied := &kgo.Record{Topic: *into, Partition: record.Partition, Key: record.Key, Value: record.Value,
					Headers: record.Headers, Timestamp: record.Timestamp}
				producer.Produce(ctx, copied, func(_ *kgo.Record, err error) {
					check(err)
					if isLast {
						consumer.MarkCommitRecords(record)
					}
				})
			}
		})
	}
}
