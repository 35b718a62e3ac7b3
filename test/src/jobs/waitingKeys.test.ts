import { expect, test } from "vitest";
import { checkAnyJob } from "#src/catalog/specification.ts";
import { withPeerIds } from "#src/jobs/keys/memberKeys.ts";
import { expiryMsOf } from "#src/jobs/keys/waitingKeys.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";

const { peer } = keysForTests(1)[0]!;
const COUNT = {
	name: "count",
	technique: "query",
	data: { set: "t" },
	query: { kind: "count", privacy: { epsilon: 1, delta: 1e-6 } },
};

test("a job without the keys gets neither", () => {
	expect(Object.keys(checkAnyJob(COUNT))).not.toContain("waitFor");
});

test.each([
	{ waitFor: "most" },
	{ waitFor: [] },
	{ waitFor: [peer, peer] },
	{ waitFor: ["Nobody"] },
	{ expires: "0d" },
	{ expires: 14 },
	{ expires: "2027-02-30" },
	{ expires: "2027-03-31T12:00:00" },
])("%o is refused", (keys) => {
	expect(() => checkAnyJob({ ...COUNT, ...keys })).toThrow(Object.keys(keys)[0]);
});

test("names in a list become peer ids, and a keyword stays", () => {
	expect(withPeerIds({ waitFor: ["all"] }, () => peer)).toEqual({ waitFor: [peer] });
	expect(withPeerIds({ waitFor: "all" }, () => peer)).toEqual({ waitFor: "all" });
});

test.each([
	["90m", "2027-03-01T11:30:00Z"],
	["14d", "2027-03-15T10:00:00Z"],
	["9999-12-31", "9999-12-31T23:59:59Z"],
	["2027-03-31", "2027-04-01T00:00:00Z"],
	["2027-03-31T12:00:00+02:00", "2027-03-31T10:00:00Z"],
])("%s ends at %s", (expires, end) => {
	expect(expiryMsOf(expires, "2027-03-01T10:00:00Z")).toBe(Date.parse(end));
});
