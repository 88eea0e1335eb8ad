//go:build !linux

package process

import (
	"errors"
	"net/netip"
)

func askInode(from, to netip.AddrPort) (uint64, error) { return 0, errors.ErrUnsupported }
