package main

import (
	"bytes"
	"context"
	"errors"
	"log"
	"net/http"
	"time"

	"github.com/segmentio/kafka-go"
)

// charge posts each order to a payment provider until that succeeds. Unless fixed it sends no
// idempotency key, so each repeated request charges again.
func (s service) charge(ctx context.Context) {
	reader, client := s.reader(), &http.Client{Timeout: 5 * time.Second}
	defer reader.Close()
	post := func(order []byte) error {
		request := must(http.NewRequest(http.MethodPost, s.address+"/charges", bytes.NewReader(order)))
		if s.fixed {
			request.Header.Set("Idempotency-Key", orderID(order))
		}
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusNoContent {
			return errors.New(response.Status)
		}
		return nil
	}
	each(ctx, reader.FetchMessage, func(order kafka.Message) {
		for err := post(order.Value); err != nil; err = post(order.Value) {
			log.Print(err)
			time.Sleep(500 * time.Millisecond)
		}
		check(reader.CommitMessages(work, order))
	})
}
