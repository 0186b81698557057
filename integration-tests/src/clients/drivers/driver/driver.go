// Package driver is the command line that the Go drivers share. driver_checks.py describes its commands.
package driver

import (
	"encoding/json"
	"log"
	"os"
	"strconv"
	"strings"
)

var (
	Brokers   = strings.Split(os.Getenv("BOOTSTRAP"), ",")
	Mechanism = os.Getenv("SASL_MECHANISM")
	User      = os.Getenv("SASL_USER")
	Password  = os.Getenv("SASL_PASSWORD")
)

// Record is one line of input or output.
type Record struct {
	Partition int32       `json:"partition"`
	Offset    int64       `json:"offset"`
	Key       *string     `json:"key"`
	Value     *string     `json:"value"`
	Headers   [][2]string `json:"headers"`
	Timestamp int64       `json:"timestamp"`
}

// Client is one library. Its methods end the process if they fail.
type Client interface {
	Create(topic string)
	Produce(topic, codec string, records []Record)
	Consume(topic, group string, count int, protocol string)
	Change(topic string)
	Describe(topic, group string) map[string]any
	List() (topics, groups []string)
	Delete(topic, group string)
	Transaction(topic string, commit bool, records []Record)
}

// ShareClient is a library that also has a share consumer.
type ShareClient interface {
	Share(topic, group string, holds bool)
}

// Main runs the command in the program's arguments.
func Main(client Client) {
	log.SetFlags(0)
	switch args := os.Args[2:]; os.Args[1] {
	case "create":
		client.Create(args[0])
	case "produce":
		client.Produce(args[0], args[1], readRecords())
	case "consume":
		client.Consume(args[0], args[1], Must(strconv.Atoi(args[2])), args[3])
	case "change":
		client.Change(args[0])
	case "describe":
		Print(client.Describe(args[0], args[1]))
	case "list":
		topics, groups := client.List()
		Print(map[string]any{"topics": topics, "groups": groups})
	case "delete":
		client.Delete(args[0], args[1])
	case "transaction":
		client.Transaction(args[0], args[1] == "commit", readRecords())
	case "share":
		client.(ShareClient).Share(args[0], args[1], args[2] == "hold")
	default:
		log.Fatalf("unknown command %s", os.Args[1])
	}
}

func readRecords() (records []Record) {
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var record Record
		Check(input.Decode(&record))
		records = append(records, record)
	}
	return records
}

// Print writes one line of JSON.
func Print(value any) {
	Check(json.NewEncoder(os.Stdout).Encode(value))
}

// Check ends the process if there is an error.
func Check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Must returns the value, or ends the process if there is an error.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}

// Bytes converts a string, keeping null and empty apart.
func Bytes(text *string) []byte {
	if text == nil {
		return nil
	}
	return []byte(*text)
}

// Text is the inverse of Bytes.
func Text(data []byte) *string {
	if data == nil {
		return nil
	}
	text := string(data)
	return &text
}
