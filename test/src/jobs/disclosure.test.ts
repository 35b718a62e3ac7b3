import { describe, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { shippedJobs } from "#scripts/disclosureTables.ts";
import { SAFEGUARDS } from "#src/audit/safeguards.ts";
import { EXACT_TEXT } from "#src/audit/statedDisclosure.ts";
import { statedDisclosureSchema } from "#src/audit/statedDisclosureSchema.ts";
import { stateDisclosure } from "#src/catalog/disclosureText.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";
import { ALL_TECHNIQUES, disclosureOf, presentJob, techniqueOf, traitsOf } from "#src/catalog/techniques.ts";
import { hidesInputsIn, safeguardsIn } from "#src/compliance/evidence/safeguards.ts";
import { ASSUMPTIONS, exactItems } from "#src/jobs/disclosure.ts";
import type { Specification } from "#src/jobs/specification.ts";
import { protectionsOf } from "#src/jobs/traits.ts";
import { EXACT_TEXT as EXACT_TEXT_ON_PAGES } from "#web/format.ts";

const SHIPPED = shippedJobs();
const NONE = { mechanism: "none" };
const SITE_NOISE = { mechanism: "site_gaussian", epsilon: 2, delta: 1e-6, samplingRate: 0.1 };
const HASH = "ab".repeat(32);
const nameOf = (peer: string) => `Clinic ${peer}`;

/** A shipped job with some sections replaced; `undefined` removes one. */
function job(name: string, changes: object = {}): Specification {
	const changed = JSON.parse(JSON.stringify({ ...SHIPPED.find((one) => one.name === name), ...changes }));
	return resolveSpecification(checkAnyJob(changed));
}

const siteNoise = job("digits-reputation", { privacy: SITE_NOISE });
const alone = (name: string) => job(name, { technique: "differential_privacy", robustness: undefined });
const evaluation = job("query-example", {
	query: undefined,
	model: { kind: "trained", job: "ab", hash: HASH },
	evaluation: { privacy: { epsilon: 1, delta: 1e-6 } },
});
const exactIds = (spec: Specification) => exactItems(disclosureOf(spec)).map(({ id }) => id);
const itemOf = (spec: Specification, id: string) => disclosureOf(spec).items.find((item) => item.id === id);

/** Every shipped job under each privacy mechanism that it accepts. */
const VARIANTS = SHIPPED.flatMap(({ name }) =>
	[NONE, SITE_NOISE].flatMap((privacy) => {
		try {
			return [{ ...job(name, { privacy }), name: `${name} with ${privacy.mechanism}` }];
		} catch (error) {
			if (error instanceof AlthingError) return [];
			throw error;
		}
	}),
);
const ALL = [
	...SHIPPED,
	...VARIANTS,
	alone("digits-8x8"),
	alone("spambase-boosted-trees"),
	job("breast-cancer-exact", { technique: "local_training" }),
	evaluation,
];

function proposeBasic(stored: Specification): Specification {
	const proposed = techniqueOf(stored).proposed?.(stored as never) ?? stored;
	if (!("training" in proposed) || JSON.stringify(stored).includes("boosted_splines")) return proposed;
	return {
		...proposed,
		training: { ...(proposed.training as object), finalMetrics: undefined },
	} as Specification;
}

describe("every disclosure statement", () => {
	it("is checked here for every technique", () => {
		expect(new Set(ALL.map(techniqueOf))).toEqual(new Set(ALL_TECHNIQUES));
		expect(VARIANTS.length).toBeGreaterThan(40);
	});

	it("agrees with the job's traits", () => {
		for (const spec of ALL) {
			const { promise, isExact, showsContributions, alignment } = traitsOf(spec);
			const { items } = disclosureOf(spec);
			const noised = items.flatMap(({ protection }) =>
				protection.kind === "differential_privacy" ? [`${protection.epsilon} ${protection.delta}`] : [],
			);
			const guarantee = promise === undefined ? [] : [`${promise.epsilon} ${promise.delta}`];
			expect([...new Set(noised)], spec.name).toEqual(guarantee);
			expect(exactIds(spec).length > 0, spec.name).toBe(promise === undefined || isExact === true);
			expect(itemOf(spec, "own_contribution") !== undefined, spec.name).toBe(showsContributions === true);
			expect(exactIds(spec).includes("intersection"), spec.name).toBe(alignment !== undefined);
		}
	});

	it("names fast rounds, and the key that turns them off, if the job may run them", () => {
		const namesThem = (spec: Specification) =>
			/fast rounds.*policy\.fastRounds: false/.test(disclosureOf(spec).statusReason ?? "");
		const fast = [
			"digits-8x8",
			"digits-norm-bound",
			"spambase-boosted-trees",
			"study",
			"breast-cancer-vertical",
		];
		const full = [
			"digits-buffered",
			"digits-selection",
			"digits-reputation",
			"digits-clear",
			"digits-gossip",
			"digits-secret-sharing",
			"breast-cancer-vertical-trees",
			"query-example",
			"mpc-sum",
		];
		expect([...fast, ...full].filter((name) => namesThem(SHIPPED.find((one) => one.name === name)!))).toEqual(
			fast,
		);
		expect([alone("digits-8x8"), evaluation].map((spec) => disclosureOf(spec).status)).toEqual([
			"stable",
			"stable",
		]);
	});

	it("has unique ids, noun phrases, and a reason if it is experimental", () => {
		for (const spec of ALL) {
			const { items, status, statusReason } = disclosureOf(spec);
			expect(new Set(items.map(({ id }) => id)).size, spec.name).toBe(items.length);
			expect(statusReason !== undefined, spec.name).toBe(status === "experimental");
			for (const { id, what } of items) {
				expect(id).toMatch(/^[a-z]+(_[a-z]+)*$/);
				expect(what).toMatch(/^[a-z\d].*[^.]$/);
			}
		}
	});

	it("is worded with exact items first, and never summarized by an epsilon alone if it has one", () => {
		for (const spec of ALL) {
			const stated = stateDisclosure(spec, { self: "a", submitter: "b", nameOf });
			const exact = exactIds(spec);
			expect(statedDisclosureSchema.parse(stated)).toEqual(stated);
			expect(stated.items.slice(0, exact.length).map(({ id }) => id)).toEqual(exact);
			if (exact.length > 0) expect(stated.summary.startsWith(`${EXACT_TEXT}: `), spec.name).toBe(true);
			else expect(stated.summary).toBe(`epsilon ${traitsOf(spec).promise?.epsilon}`);
			expect(JSON.stringify(stated), spec.name).not.toMatch(/undefined|\[object|epsilon 0[^.]/);
		}
		expect(EXACT_TEXT_ON_PAGES).toBe(EXACT_TEXT);
	});
});

describe("a training's statement", () => {
	it.each([
		["digits-8x8", []],
		["digits-norm-bound", ["update_norm", "aggregate", "held_out_metrics", "divergence"]],
		["digits-clear", ["own_contribution", "aggregate", "held_out_metrics", "divergence"]],
		["digits-clustered", ["aggregate", "held_out_metrics", "record_count", "divergence", "personal_model"]],
		["digits-gossip", ["own_contribution", "divergence"]],
	])("of %s has the exact items %j, and then the outcome of its trial", (name, ids) =>
		expect(exactIds(job(name))).toEqual(ids.length > 0 ? [...ids, "flagged_job"] : []),
	);

	it("names the number of records only where updates are weighted by it", () => {
		const robustness = { mode: "norm_bound", largestWeight: 500 };
		expect(exactIds(job("digits-norm-bound", { robustness }))).toContain("record_count");
	});

	it("relies on other members only where they add part of the noise", () => {
		expect(itemOf(job("digits-8x8"), "aggregate")?.assumes).toEqual([ASSUMPTIONS.fewCorrupt]);
		expect(itemOf(siteNoise, "aggregate")?.assumes).not.toContain(ASSUMPTIONS.fewCorrupt);
		expect(itemOf(job("letter-recognition-utility"), "reported_loss")?.assumes).not.toContain(
			ASSUMPTIONS.fewCorrupt,
		);
		expect(itemOf(alone("digits-8x8"), "aggregate")).toMatchObject({
			what: "the model and the update of each round",
			to: { kind: "role" },
			assumes: [],
		});
	});

	it.each([
		["digits-correlated-noise", "aggregate"],
		["letter-recognition-utility", "reported_loss"],
	])("of %s assumes nothing about restarts for %s", (name, id) => {
		expect(itemOf(job(name), id)!.assumes.join()).not.toContain("restart");
	});

	it("with an organization's own noise has no exact item, and assumes nothing about restarts", () => {
		expect(exactIds(siteNoise)).toEqual([]);
		expect(itemOf(siteNoise, "update_projections")!.assumes.join()).not.toContain("restart");
	});

	it("says what a corrupt coordinator can do to a sum", () => {
		for (const name of ["digits-norm-bound", "digits-reputation"])
			expect(disclosureOf(job(name)).statusReason).toContain("corrupt coordinator");
		expect(itemOf(job("digits-norm-bound"), "aggregate")?.assumes.join()).toContain("corrupt coordinator");
		expect(itemOf(job("digits-clear"), "aggregate")?.assumes.join()).not.toContain("corrupt coordinator");
	});

	it("names the digits that a secret-shared median opens before its result", () => {
		const withRule = (rule: string) => {
			const robustness = { mode: "secret_sharing", rule, attackers: 1, clientMomentum: 0 };
			return { ...siteNoise, robustness } as ReturnType<typeof job>;
		};
		expect(itemOf(withRule("coordinate_median"), "median_digits")?.what).toContain("12 thresholds");
		expect(itemOf(withRule("multi_krum"), "median_digits")).toBeUndefined();
	});

	it("names the unit, each cohort's sum and a starting model", () => {
		expect(itemOf(job("digits-organizations"), "aggregate")?.protection).toMatchObject({
			unit: "organization",
		});
		const model = { kind: "softmax_regression", start: HASH };
		expect(itemOf(job("digits-norm-bound", { model }), "aggregate")?.assumes.join()).toContain("single out");
	});
});

describe("a statement of sums without noise", () => {
	it("says that a cluster's sum can be one organization's update", () => {
		expect(itemOf(job("digits-clustered"), "aggregate")?.what).toMatch(/chose each model.*only one/);
	});

	it("says that rounds with different participants reveal one organization's counts", () => {
		const exact = [
			itemOf(job("digits-clustered"), "record_count"),
			itemOf(job("digits-norm-bound"), "held_out_metrics"),
			itemOf(job("spambase-boosted-trees", { privacy: NONE }), "held_out_metrics"),
		];
		for (const item of exact) expect(item?.what).toContain("can reveal one organization's own number");
		expect(itemOf(job("digits-8x8"), "held_out_metrics")?.what).not.toContain("own number");
	});

	it("names the sums of buckets in a stored job with the removed robustness mode", () => {
		const robustness = { mode: "bucketed", attackers: 1, bucketSize: 2, rule: "trimmed_mean" };
		const stored = { ...job("digits-norm-bound"), robustness };
		expect(itemOf(stored, "aggregate")?.what).toContain("each bucket of about 2 participants");
		expect(disclosureOf(stored).status).toBe("experimental");
	});

	it("does not confine a gossiped model to the neighbors", () => {
		const [model] = stateDisclosure(job("digits-gossip"), { nameOf }).items;
		expect(model?.to).toContain("all participants");
	});
});

describe("a vertical job's statement", () => {
	it.each(["breast-cancer-vertical", "breast-cancer-vertical-trees"])(
		"of %s names the neighboring relation of its epsilon",
		(name) => {
			const { items } = stateDisclosure(job(name), { nameOf });
			const noised = items.filter(({ protection }) => protection === "differential_privacy");
			expect(noised.length).toBeGreaterThan(1);
			for (const { protectionText } of noised)
				expect(protectionText).toMatch(/per record at one organization.*blank.*twice.*presence/);
		},
	);
});

describe("a statement in words", () => {
	const psiTo = (to: string[]) => {
		const spec = job("psi") as Specification & { results: object };
		return { ...spec, results: { ...spec.results, to } };
	};
	const audience = (peers: string[]) => stateDisclosure(psiTo(peers), { nameOf }).items[0]?.to;

	it("names organizations, and says how many it leaves out", () => {
		const peers = Array.from({ length: 26 }, (_, index) => `${index}`);
		expect(audience(["a", "b"])).toBe("Clinic a, Clinic b");
		expect(audience(peers.slice(0, 25))).toMatch(/Clinic 24$/);
		expect(audience(peers)).toMatch(/Clinic 24 and 1 more that the job lists$/);
	});

	it("gives the number of keys that can be tested, where there are any", () => {
		const vertical = job("breast-cancer-vertical");
		const bounded = { ...vertical, data: { ...vertical.data, maximumRecords: 2000 } };
		expect(stateDisclosure(bounded, { self: "a", nameOf })).toMatchObject({
			keysQueried: 2000,
			keysQueriedText: expect.stringContaining("up to 2,000 keys"),
		});
		expect(stateDisclosure(job("digits-8x8"), { self: "a", nameOf })).not.toHaveProperty("keysQueried");
	});
});

it("techniques state the safeguards that reports derive from the entries of earlier releases", () => {
	const seen = new Set<string>();
	for (const spec of ALL) {
		const traits = traitsOf(spec);
		const { safeguards, hidesInputs, secureAggregation } = protectionsOf(traits);
		const earlier = {
			technique: spec.technique,
			protocol: traits.run,
			privacy: traits.promise,
			secureAggregation,
		};
		expect({ safeguards, hidesInputs }, spec.name).toEqual({
			safeguards: safeguardsIn(earlier as never),
			hidesInputs: hidesInputsIn(earlier as never),
		});
		for (const safeguard of safeguards) seen.add(safeguard);
	}
	expect(seen).toEqual(new Set(SAFEGUARDS));
});

it("reports take the safeguards of an unknown technique from its log entry", () => {
	const facts = { technique: "new", protocol: "new", secureAggregation: false };
	const stated = { ...facts, safeguards: ["secure_mpc"], hidesInputs: true } as never;
	expect([safeguardsIn(stated), hidesInputsIn(stated)]).toEqual([["secure_mpc"], true]);
	expect([safeguardsIn(facts as never), hidesInputsIn(facts as never)]).toEqual([[], false]);
});

it("every job can be presented before it has an answer", () => {
	for (const spec of ALL) {
		const presented = presentJob(spec, { answer: undefined, contributors: 0, nameOf: String });
		expect(presented.result, spec.name).toBeUndefined();
		expect(JSON.stringify(presented), spec.name).not.toMatch(/undefined|\[object/);
	}
});

function hasBasicMetrics(spec: Specification): boolean {
	const text = JSON.stringify(spec);
	return text.includes("finalEvaluationShare") && !text.includes("finalMetrics");
}

it("names the coarse totals of exact final evaluations of trees, and of no other job", () => {
	const names = (spec: Specification) =>
		disclosureOf(spec).items.some(({ what }) => what.includes("coarsely rounded"));
	const named = new Set<unknown>();
	for (const stored of ALL) {
		const spec = proposeBasic(stored);
		const hasTotals = hasBasicMetrics(spec) && traitsOf(spec).model?.family === "trees";
		expect(names(spec), spec.name).toBe(hasTotals && traitsOf(spec).promise === undefined);
		if (names(spec)) named.add(techniqueOf(spec));
	}
	expect(named.size).toBe(1);
});

it("says that an exact final evaluation depends on how its sums are split", () => {
	const exact = ALL.filter((stored) => stored.technique !== "study")
		.map(proposeBasic)
		.filter((spec) => hasBasicMetrics(spec) && !traitsOf(spec).promise);
	expect(exact.length).toBeGreaterThan(1);
	for (const spec of exact)
		expect(JSON.stringify(disclosureOf(spec).items), spec.name).toContain("how the sums are split");
});
