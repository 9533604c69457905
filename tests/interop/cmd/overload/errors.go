package main

import (
	"maps"
	"sync"
)

// errorCounts counts errors by their text. Any goroutine may use it.
type errorCounts struct {
	mutex  sync.Mutex
	byText map[string]int64
}

// add reports whether there was an error.
func (c *errorCounts) add(err error) bool {
	if err == nil {
		return false
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.byText == nil {
		c.byText = map[string]int64{}
	}
	c.byText[err.Error()]++
	return true
}

func (c *errorCounts) snapshot() map[string]int64 {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	counts := map[string]int64{}
	maps.Copy(counts, c.byText)
	return counts
}
