package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"time"
	"unsafe"
)

const (
	fadvDontneed = 4
	// tolerance is the fraction of the pages that may be in the wrong place.
	tolerance = 0.01
	attempts  = 3
)

// evict removes the segments of a partition's folder from the page cache, and fails if they are still there.
func evict(o options) figures {
	return placed(o, 0, "cannot be removed from the page cache (is TMPDIR on a disk?)", func(file *os.File) {
		if _, _, errno := syscall.Syscall6(syscall.SYS_FADVISE64, file.Fd(), 0, 0, fadvDontneed, 0, 0); errno != 0 {
			must(errno)
		}
	})
}

// cache reads the segments of a partition's folder, and fails if they are not in the page cache afterwards.
func cache(o options) figures {
	return placed(o, 1, "do not stay in the page cache", func(file *os.File) {
		_, err := io.CopyBuffer(struct{ io.Writer }{io.Discard}, struct{ io.Reader }{file}, make([]byte, megabyteBytes))
		must(err)
	})
}

// placed applies `move` to all segments, until the `wanted` fraction of their pages is in the page cache.
func placed(o options, wanted float64, problem string, move func(*os.File)) figures {
	paths, err := filepath.Glob(filepath.Join(o.folder, "*.log"))
	must(err)
	fraction := 0.0
	for range attempts {
		cached, all := 0, 0
		for _, path := range paths {
			file, err := os.Open(path)
			must(err)
			// The kernel cannot remove dirty pages, and would write them during the measurement.
			must(file.Sync())
			move(file)
			for _, page := range residency(file) {
				cached += int(page & 1)
				all++
			}
			must(file.Close())
		}
		if all == 0 {
			must(fmt.Errorf("%s contains no records", o.folder))
		}
		if fraction = float64(cached) / float64(all); fraction >= wanted-tolerance && fraction <= wanted+tolerance {
			return figures{}
		}
		time.Sleep(100 * time.Millisecond)
	}
	must(fmt.Errorf("the segments %s: %.0f %% of their pages are in it", problem, fraction*100))
	return nil
}

// residency returns a byte for each page of the file. Its lowest bit is set if the page is in the page cache.
func residency(file *os.File) []byte {
	info, err := file.Stat()
	must(err)
	size := int(info.Size())
	if size == 0 {
		return nil
	}
	mapped, err := syscall.Mmap(int(file.Fd()), 0, size, syscall.PROT_READ, syscall.MAP_SHARED)
	must(err)
	pages := make([]byte, (size+os.Getpagesize()-1)/os.Getpagesize())
	_, _, errno := syscall.Syscall(syscall.SYS_MINCORE, uintptr(unsafe.Pointer(&mapped[0])), uintptr(size), uintptr(unsafe.Pointer(&pages[0])))
	if errno != 0 {
		must(errno)
	}
	must(syscall.Munmap(mapped))
	return pages
}
