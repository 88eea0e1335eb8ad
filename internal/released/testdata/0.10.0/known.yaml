known_failures:
  - {gap: "fault:fsync-error", why: "the fault fsync-error was left out: a simulated black box has no watch of its calls", owner: unassigned, expires: 2027-02-07}
