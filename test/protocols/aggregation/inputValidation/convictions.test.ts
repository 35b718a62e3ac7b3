/** A member is convicted by its own signed statement only: never by a coordinator's word, a missing value or bad luck. */
import { describe, expect, test } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { packRing } from "#crypto/masking/ringPacking.ts";
import { rosterOf, type Sharing } from "#protocols/aggregation/cohort/cohort.ts";
import { cohortGraph } from "#protocols/aggregation/cohort/cohortGraph.ts";
import type { ValidationRules } from "#protocols/aggregation/configuration/validationRules.ts";
import type { AggregationTaskResult } from "#protocols/aggregation/index.ts";
import { outcomeOf } from "#protocols/aggregation/inputValidation/afterUnmasking.ts";
import { evaluate } from "#protocols/aggregation/inputValidation/evaluation.ts";
import { ProofCache } from "#protocols/aggregation/inputValidation/proofCache.ts";
import {
	basisOf,
	commitmentOf,
	type ValidationScope,
} from "#protocols/aggregation/inputValidation/transcript.ts";
import type { Advert, Bundle, MessageOf } from "#protocols/aggregation/wire/messages.ts";
import { type CohortOptions, CohortSimulation } from "../cohortSimulation.ts";
import { blamed, corrupt, reproposed } from "../corruption.ts";

const LENGTH = 40;
const NORM_BOUND = 1000;
const RULES = { coordinates: LENGTH, privateInputs: true, normBound: NORM_BOUND };
const VICTIM = 1;
const DROPPED = 2;

/** Without a direction a reputation leaves nobody out; it needs no proofs, and so is quick. */
const withReputation = (members: number) => ({
	reputation: { attackers: 1, scores: new Float64Array(members) },
});

function screened(
	rules: Partial<ValidationRules>,
	options: CohortOptions = {},
	selected?: number,
): CohortSimulation {
	return new CohortSimulation({
		corruption: 1,
		minimumSurvivors: 3,
		length: LENGTH,
		input: (index) => new Uint32Array(LENGTH).fill(index + 1),
		...options,
		configure: (config) => ({
			...config,
			selected: config.electorate.members.slice(0, selected),
			screening: { ...RULES, ...rules },
		}),
	});
}

test("every voter refuses a false list of unmasked edges, inside the roster or outside", () => {
	const cohort = screened(withReputation(7), { members: 7 }, 5);
	corrupt(cohort, DROPPED, "input", (_, { iteration }) => (iteration === 0 ? null : {}));
	corrupt(cohort, 0, "propose", (message) => ({
		message: reproposed(cohort.keys[0], message, { apart: Uint8Array.of(0, VICTIM, 0, DROPPED) }),
	}));
	const voters = [1, 2, 3, 4, 5, 6];
	cohort.runUntilEnded(voters);
	for (const index of voters) expect(blamed(cohort, index)).toEqual(["0 aggregation.bad_proposal"]);
	expect(cohort.check(voters)).toMatchObject({ iteration: 1, screening: { sound: true, offenders: [] } });
});

describe("a value that is missing", () => {
	/** The proposal of an honest session in which one member drops out, and what it is judged by. */
	function session(rules: Partial<ValidationRules>) {
		const cohort = screened(rules, { members: 4 });
		const adverts = new Map<string, Advert>();
		const bundles = new Map<string, Bundle>();
		let proposed: MessageOf<"propose"> | undefined;
		corrupt(cohort, DROPPED, "input", () => null);
		cohort.simulation.intercept(({ message }) => {
			if (message.kind === "roster") for (const one of message.adverts) adverts.set(one.author, one);
			if (message.kind === "shares")
				for (const { bundle } of message.dealt) bundles.set(bundle.author, bundle);
			if (message.kind === "propose") proposed = message;
			return undefined;
		});
		cohort.simulation.run({ untilMs: 60_000, until: () => proposed !== undefined });
		const { screening, proposed: signed } = proposed!;
		const graph = cohortGraph(cohort.peers, { graph: "complete" }, new Uint8Array(32));
		const { roster } = rosterOf(adverts, graph, signed.origin.sidPre, 3);
		const bench: ValidationScope = {
			sharing: { roster, cohort: cohort.peers, bundles, shareSetHash: screening!.metas[0]!.shareSetHash },
			rules: { ...RULES, ...rules },
			members: cohort.peers,
			length: LENGTH,
			modulusBits: 24,
			norms: new ProofCache(),
		};
		return { bench, screening: screening!, proposal: signed.proposal };
	}

	test("from the opening voids the sum and convicts no survivor, whereas a different one does", () => {
		const { bench, screening, proposal } = session(withReputation(4));
		const verdict = evaluate(bench, screening);
		const zeros = packRing(new Uint32Array(16), 24);
		const survivorOffences = (self: ReadonlyMap<string, Uint8Array>) => {
			const summed = { survivors: bench.members, dropped: [], proposer: proposal.proposer };
			const opened = { self, dropped: new Map(), sum: zeros, sumNorm: 0 };
			const { sound, offenders } = outcomeOf(bench, summed, screening, verdict, opened);
			expect(sound).toBe(false);
			return offenders.filter(({ peer }) => peer !== proposal.proposer).map(({ offence }) => offence);
		};
		expect(survivorOffences(new Map())).toEqual([]);
		expect(survivorOffences(new Map([[bench.members[VICTIM]!, zeros]]))).toEqual(["wrong_self_mask"]);
	});

	test("from the check of a proof neither passes nor convicts its author", () => {
		const { bench, screening } = session({});
		expect(screening.statements).toHaveLength(3);
		expect(evaluate(bench, screening)).toMatchObject({ passed: [], offenders: [] });
	});
});

describe("rows that make an input within the bound look too long", () => {
	type Stretch = (result: AggregationTaskResult) => AggregationTaskResult;
	const modes: [string, number, Partial<ValidationRules>, Stretch][] = [
		["a proof", 4, {}, (one) => (one.kind === "normProven" ? { ...one, proof: new Uint8Array() } : one)],
		[
			"a reputation",
			4,
			withReputation(4),
			(one) =>
				one.kind === "signs" ? { ...one, keys: one.keys.with(0, packRing(new Uint32Array(16), 24)) } : one,
		],
	];

	test.each(modes)(
		"leave it out and convict nobody, with %s",
		{ tags: "slow" },
		(_, members, rules, stretch) => {
			const cohort = screened(rules, { members });
			// The first coordinator is lost after the inputs, so the second session masks an input that is masked already.
			corrupt(cohort, 0, "screen", () => {
				cohort.simulation.at(cohort.simulation.nowMs, () => {
					if (cohort.sums.get(cohort.peer(0)) !== first) return;
					cohort.crash(0);
					cohort.restart(0);
				});
				return null;
			});
			const first = cohort.sums.get(cohort.peer(0));
			const victim = cohort.sums.get(cohort.peer(3))!;
			const completed = victim.completed.bind(victim);
			victim.completed = (id, result, nowMs) =>
				completed(id, result instanceof Error ? result : stretch(result), nowMs);
			cohort.runUntilEnded();
			const { survivors, screening, iteration } = cohort.check();
			expect(iteration).toBe(1);
			expect(survivors).not.toContain(cohort.peer(3));
			expect(screening).toMatchObject({ sound: true, offenders: [] });
		},
	);
});

describe("the rows", () => {
	const sharing = {
		roster: { sid: new Uint8Array(32).fill(1) },
		shareSetHash: new Uint8Array(32).fill(2),
	} as Sharing;

	test("depend on a nonce that no member knows when it commits", () => {
		const [one, other] = [new Uint8Array(32).fill(3), new Uint8Array(32).fill(4)];
		const seed = (nonce: Uint8Array) => basisOf(commitmentOf(sharing, { metas: [], nonce })).seed;
		expect(seed(other)).not.toEqual(seed(one));
	});

	test("of a screening that was stored under protocol 2 are the ones that its statements are about", () => {
		const commitment = commitmentOf(sharing, { metas: [] });
		expect(toHex(commitment)).toBe("64a3d2ea21d3074799307c18d274f83cf12871820a422c3b4a8cd4e299732658");
	});
});
