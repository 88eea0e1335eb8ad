<?xml version="1.0" encoding="UTF-8"?>
<testsuites>
  <testsuite name="soak quick on process" tests="5" failures="2" errors="1" skipped="1" time="30.000" timestamp="1970-01-01T00:16:40">
    <testcase name="single-leader-proposing" classname="soak.quick.process">
      <failure type="violated" message="1 violation of &#34;only the controller checks and proposes&#34;">1 violation of &#34;only the controller checks and proposes&#34;&#xA;follower-check: n2 ran a &lt;check&gt; in term 1 | n1 leads (3.500 s after the start, on n2, during fault 1)</failure>
    </testcase>
    <testcase name="acked-records" classname="soak.quick.process">
      <failure type="inconclusive" message="the final read of orders-3 on n2 stopped at 918 of 1204">the final read of orders-3 on n2 stopped at 918 of 1204</failure>
    </testcase>
    <testcase name="no-duplicates" classname="soak.quick.process">
      <skipped message="the producers are not idempotent">the producers are not idempotent</skipped>
    </testcase>
    <testcase name="no-crash" classname="soak.quick.process">
      <system-out>excused: exit, 2 times: disk-loss (tolerated) in a|&lt;b&gt;, from 2.000 s to 4.000 s: its disk was lost. First: n1 &lt;exited&gt; | twice&#xA;</system-out>
    </testcase>
    <testcase name="harness" classname="soak.quick.process">
      <error type="harness" message="closing the cluster: the engine stopped answering">closing the cluster: the engine stopped answering</error>
    </testcase>
    <system-out>VIOLATED  single-leader-proposing: 1 violation of &#34;only the controller checks and proposes&#34;&#xA;failure      single-leader-proposing/follower-check: 1 violation&#xA;first        n2 ran a &lt;check&gt; in term 1 | n1 leads&#xA;when         3.500 s after the start, on n2, during fault 1&#xA;what to do   Read how it happened with soak explain. Add --markdown to get a ticket.&#xA;tested       reference broker, 3 nodes as processes: 0 faults; injected: elector-gate-has-leader&#xA;harness      closing the cluster: the engine stopped answering&#xA;</system-out>
  </testsuite>
</testsuites>
