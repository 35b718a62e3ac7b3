import { expect, it } from "vitest";
import { entryQuerySchema } from "../../node/audit/pages.ts";
import type { Entry } from "../../src/audit/entry.ts";
import { ENTRY_TYPES } from "../../src/audit/entryTypes/index.ts";
import { departureOf, factRows, summaryOf } from "../../web/pages/audit/entryText.ts";
import { ALL_KINDS, DEPARTURE_KINDS, selectionOf } from "../../web/pages/audit/selection.ts";
import { withSample } from "../../web/pages/node/load.ts";

const peer = `12D3KooW${"a".repeat(44)}`;
const nameOf = () => "Lakeside";
const entry = (type: string, facts: object) => ({ type, facts }) as Entry;

it("hides no type of entry at first but permitted calls", () => {
	const { types = [] } = entryQuerySchema.parse(selectionOf(new URLSearchParams(), ALL_KINDS));
	const isShown = (type: string) => types.some((one) => `${type}.`.startsWith(`${one}.`));
	expect(Object.keys(ENTRY_TYPES).filter((type) => !isShown(type))).toEqual(["rpc.called"]);
});

it("takes a day to its end, and ignores what makes no sense in an address", () => {
	const selected = (query: string) => selectionOf(new URLSearchParams(query), DEPARTURE_KINDS);
	expect(selected("until=2026-03-01").until).toBe(new Date(2026, 2, 2).toISOString());
	expect(selected("until=soon&to=-1&kind=constructor&actor=+")).toEqual(selected(""));
});

it("says of a result whether it is private, also where a crash lost its epsilon", () => {
	const released = (facts: object) =>
		summaryOf(entry("release.made", { kind: "round", round: 0, contributed: true, ...facts }), nameOf);
	expect(released({ mechanism: "gaussian", epsilonSpent: 0.5 })).toBe(
		"Result of round 1: gaussian, ε 0.5 so far",
	);
	expect(released({ mechanism: "gaussian" })).toBe("Result of round 1: gaussian");
	// A vertical job has revealed its intersection before it charges anything.
	expect(released({ mechanism: "gaussian", epsilonSpent: 0 })).not.toContain("ε 0");
	expect(released({ mechanism: "none" })).toContain("exact, no differential privacy");
});

it("names organizations", () => {
	expect(departureOf(entry("messages.sent", { peer, bytesAtMost: 1200 }), nameOf)).toEqual({
		to: "Lakeside",
		size: "≤ 1.2 kB",
	});
	expect(summaryOf(entry("peer.blamed", { peer, proven: false }), nameOf)).toBe(
		"peer: Lakeside, proven: false",
	);
	expect(factRows({ members: [{ peer }] }, nameOf)).toEqual([["members.0.peer", "Lakeside"]]);
});

it("takes the processor's use from two readings, and begins anew after a restart", () => {
	const reading = (atMs: number, cpuSeconds: number) =>
		({ clock: { now: new Date(atMs).toISOString() }, process: { cpuSeconds } }) as never;
	const samples = [reading(0, 10), reading(0, 10), reading(2000, 11)].reduce(withSample, []);
	expect(samples.map(({ cores }) => cores)).toEqual([undefined, 0.5]);
	expect(withSample(samples, reading(4000, 1))).toMatchObject([{ cores: undefined }]);
});
