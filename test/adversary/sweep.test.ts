/** A seeded sample of the adversary sweep for every target. `npm run bench -- adversary` runs all of it. */
import { isDeepStrictEqual } from "node:util";
import { expect, test, vi } from "vitest";
import { sampleSize } from "../sampleSize.ts";
import { formatCase } from "./harness/deviation.ts";
import { rewindSeededBytes, seededBytes } from "./harness/seededBytes.ts";
import { describeFinding, playCase, sweep } from "./harness/sweep.ts";
import type { Scenario, Target } from "./harness/target.ts";
import { loadTarget, TARGET_NAMES } from "./harness/targets.ts";

// Keys, masks and nonces decide which changed messages decode and who leads, so they are seeded too.
vi.mock(import("../../crypto/primitives/random.ts"), async (original) => ({
	...(await original()),
	randomBytes: seededBytes,
}));
vi.mock(import("../../crypto/primitives/ristretto255.ts"), async (original) => {
	const group = await original();
	return { ...group, randomScalar: () => group.reducedScalar(seededBytes(64)) };
});

function firstTrafficOf(target: Target<unknown>) {
	const { name, coalitions } = target.scenarios[0] as Scenario<unknown>;
	rewindSeededBytes();
	const first = formatCase({ scenario: name, cheaters: coalitions[0] ?? [], deviations: [] });
	return playCase(target, first).adversary.traffic;
}

async function expectInvariants(name: string): Promise<void> {
	rewindSeededBytes();
	const target = await loadTarget(name);
	rewindSeededBytes();
	const { gaps, findings } = sweep(target, {
		sample: sampleSize(target.sampledRuns),
		match: target.sampledCases,
	});
	expect([...gaps, ...findings.map((finding) => describeFinding(name, finding))]).toEqual([]);
	const isRepeatable = isDeepStrictEqual(firstTrafficOf(target), firstTrafficOf(target));
	expect(
		isRepeatable,
		"The target reads a clock, or randomness other than crypto/primitives/random.ts.",
	).toBe(true);
}

/** The protocols of a training job with default settings, and of the federation that runs it. */
const DEFAULT_TARGETS = [
	"fastRounds",
	"aggregation",
	"training",
	"smallJobs",
	"agreement",
	"decision",
	"membership",
];
const OTHER_TARGETS = TARGET_NAMES.filter((name) => !DEFAULT_TARGETS.includes(name));
const TITLE = "%s keeps its invariants against cheating members";

test.each(DEFAULT_TARGETS)(TITLE, { tags: ["slow", "extended"], timeout: 300_000 }, expectInvariants);
test.each(OTHER_TARGETS)(TITLE, { tags: "slow", timeout: 300_000 }, expectInvariants);
