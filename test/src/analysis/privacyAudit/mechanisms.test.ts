/**
 * Every release by one site alone, run on worst-case neighbours and audited against the epsilon it
 * is charged: a sound one is called broken with probability at most 1e-6. The same neighbours
 * against an eighth of the claim show that the audit is able to see.
 */
import { describe, expect, it } from "vitest";
import { epsilonBounds } from "#src/privacy/accounting/accountant.ts";
import type { PrivacyEvent } from "#src/privacy/accounting/events.ts";
import { exponentialMechanism } from "#src/privacy/mechanisms/exponential.ts";
import { privateQuantile } from "#src/privacy/mechanisms/privateQuantile.ts";
import { parseQuerySpec } from "#src/techniques/queries/spec.ts";
import { localQuery } from "../../techniques/queries/contribution.ts";
import { peopleRecords, population } from "../../techniques/queries/recordsForTests.ts";
import { auditMechanism } from "./mechanismAudit.ts";

const EPSILON = 2;
const DELTA = 1e-3;
const RUNS = 14_000;

interface Audited {
	readonly event: PrivacyEvent;
	readonly onD: () => number | string;
	readonly onDPrime: () => number | string;
}

/** A count of three records, and of two. */
function count(privacy: object): Audited {
	const plan = localQuery(parseQuerySpec({ kind: "count", privacy }));
	const counted = (people: number) => {
		const records = peopleRecords(population(people));
		return () => {
			const answer = plan.answer(records);
			if (answer.kind !== "count") throw new Error(answer.kind);
			return answer.count.value;
		};
	};
	return { event: plan.event, onD: counted(3), onDPrime: counted(2) };
}

const exponential = exponentialMechanism({ epsilon: EPSILON, sensitivity: 1, monotone: false });
const quantile = privateQuantile({ epsilon: EPSILON, fraction: 0.5, bounds: [0, 1] });

const mechanisms: [string, Audited][] = [
	["a count with Laplace noise", count({ epsilon: EPSILON })],
	["a count with Gaussian noise", count({ noiseMultiplier: 1 })],
	[
		"the exponential mechanism",
		// Every score moves by its sensitivity, in opposite directions.
		{
			event: exponential.event,
			onD: () => exponential.select([5, 4]),
			onDPrime: () => exponential.select([4, 5]),
		},
	],
	[
		"a private median",
		{
			event: quantile.event,
			onD: () => quantile.select(Float64Array.of(0, 0.5, 0.5)),
			onDPrime: () => quantile.select(Float64Array.of(0, 0, 0.5, 0.5)),
		},
	],
];

describe("mechanisms at the epsilon they state", () => {
	it.each(mechanisms)("%s", { tags: "slow" }, (_, { event, onD, onDPrime }) => {
		const epsilon = epsilonBounds(event, DELTA).upper;
		const audit = auditMechanism({ onD, onDPrime, samples: RUNS, epsilon, delta: DELTA });
		expect(audit.violated).toBe(false);
		expect(audit.epsilonLower).toBeLessThanOrEqual(epsilon);
		const eighth = auditMechanism({ onD, onDPrime, samples: RUNS, epsilon: epsilon / 8, delta: DELTA });
		expect(eighth.violated).toBe(true);
	});
});
