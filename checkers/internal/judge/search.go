package judge

// OfSearch is the evidence of a run with a search. Any other run gets no verdict of its checker,
// and a run that only searches gets no other.
var OfSearch = &Evidence{Profile: everyRun}
