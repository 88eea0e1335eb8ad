package huntreport

func nestFollowers(f []Failure) []Failure { return f }
