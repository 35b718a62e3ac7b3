/**
 * A participant adds false values to one sum of a study or a validation. That may spoil the result, as the disclosure statement says.
 * The others must still reach a typed error or an answer that they can show, within the bounds of the job's plan.
 */
import { afterAll, expect, test } from "vitest";
import { decodeJobState } from "../../src/techniques/boostedSplines/rounds/jobState.ts";
import type { GeneratedJob } from "../generated/generator/jobs.ts";
import { nameOf, type Table } from "../generated/generator/tables.ts";
import type { Mapping } from "../generated/generator/vocabulary.ts";
import { runInProcess } from "../generated/runners/inProcess.ts";
import { Sites } from "../generated/runners/sites.ts";
import type { Cheating, RoundStart } from "../generated/runners/sumRounds.ts";

/** Tells every lie in every round, instead of a sample. */
const IS_FULL = process.env.ALL_LIES === "1";

const sites = new Sites();
afterAll(() => sites.remove());

/** Returns a false total from the true one and the cheater's own part of it. */
type Lie = (total: bigint, own: bigint, index: number) => bigint;

const LIES: Readonly<Record<string, Lie>> = {
	withheld: (total, own) => total - own,
	zero: () => 0n,
	negated: (total) => -total,
	next: (total) => total + 1n,
	larger: (total) => total * 1021n,
	scrambled: (total, _, index) => (total * BigInt((index * 7919) % 13)) / 5n,
};

/** Totals of zero stay. Among them are the flags of an overflow, which would only have the sum repeated. */
function applyLie(lie: Lie, sum: Uint32Array, own: Uint32Array, isWide: boolean): void {
	const view = ({ buffer, byteOffset, length }: Uint32Array) =>
		isWide ? new BigInt64Array(buffer, byteOffset, length / 2) : new Int32Array(buffer, byteOffset, length);
	const [totals, parts] = [view(sum), view(own.slice())];
	for (const [index, total] of totals.entries()) {
		if (BigInt(total) === 0n) continue;
		const told = lie(BigInt(total), BigInt(parts[index]!), index);
		if (totals instanceof BigInt64Array) totals[index] = told;
		else totals[index] = Number(BigInt.asIntN(32, told));
	}
}

function buildJob({ data, ...keys }: Mapping & { data?: Mapping }, shape: Partial<Table> = {}): GeneratedJob {
	const table: Table = { units: 100, label: "binary", hasPersons: false, cells: "clean", ...shape };
	const file = { name: "cheated", ...keys, data: { set: nameOf(table), ...data } };
	return { file, table, members: 3, stretched: [] };
}

const EXACT = { mechanism: "none" };
const NOISED = { mechanism: "distributed_gaussian", epsilon: 25 };
const RISKS = { derive: [{ name: "risk", expression: "(age + 1) / 122", bounds: [0, 1] }] };
const SOURCES = {
	probabilities: { score: "risk", outcome: "died", thresholds: [0.3, 0.6], by: "smoker" },
	points: { score: "age", outcome: "died" },
	numbers: { score: "age", outcome: "days" },
	risks: { score: "risk", outcome: "Surv(days, died)", horizons: [1825] },
};
const LABELS = {
	classes: [{}, {}],
	"a number, of persons": [{}, { label: "number", hasPersons: true, units: 60 }],
	survival: [{ time: "days", event: "died", horizons: [1825] }, {}],
} as const;

const studies = Object.entries({ exact: EXACT, private: NOISED }).flatMap(([form, privacy]) =>
	Object.entries(SOURCES).map(([name, source]) => {
		const analyses = [{ kind: "model_performance", sites: true, ...source }];
		return [
			`${form} validation of ${name}`,
			buildJob({ technique: "study", data: RISKS, privacy, analyses }),
		] as const;
	}),
);
const COUNTS = "days ~ smoker";
const SURVIVAL = "Surv(days, died) ~ age + smoker";
const ANALYSES: Readonly<Record<string, Mapping>> = {
	"rank tests": { kind: "table_one", by: "arm", columns: ["age", "died"], skewed: ["age"], fisher: ["died"] },
	"negative binomial model": { kind: "glm", family: "negative_binomial", formula: COUNTS },
	"quasi-Poisson model": { kind: "glm", family: "quasipoisson", formula: COUNTS },
	"gamma model": { kind: "glm", family: "gamma", formula: "I(days + 1) ~ age" },
	"ordinal model": { kind: "ordinal", formula: "arm ~ age + smoker", order: ["control", "low", "high"] },
	"multinomial model": { kind: "multinomial", formula: "arm ~ age + smoker" },
	"standardized risks": { kind: "glm", formula: "died ~ age + smoker", standardize: "smoker" },
	"standardized survival": { kind: "cox", formula: SURVIVAL, standardize: "smoker", times: [900, 1800] },
	"Fine-Gray model": { kind: "cox", formula: "Surv(days, arm == 'high') ~ age", competing: ["low"] },
	"split follow-up": { kind: "cox", formula: SURVIVAL, splitAt: [1800] },
	subgroups: { kind: "glm", formula: "died ~ smoker + age", subgroups: { effect: "smoker", by: ["arm"] } },
	"merged levels": { kind: "glm", formula: "age ~ cut(days, c(-1, 1800, 3600, 3650))", smallLevels: "merge" },
	"Weibull model": { kind: "aft", formula: "Surv(days + 1, died) ~ age" },
	"estimating equations of persons": { kind: "glm", formula: "died ~ age", correlation: "exchangeable" },
	"random slopes of persons": { kind: "glm", formula: "age ~ change + (change | id)" },
};
const analyses = Object.entries(ANALYSES).map(([name, analysis]) => {
	const shape = { hasPersons: name.endsWith("of persons") };
	return [
		`exact ${name}`,
		buildJob({ technique: "study", privacy: EXACT, analyses: [analysis] }, shape),
	] as const;
});
/** A false total can show or hide the level "other", or move the cap on errors. */
const GAPS = { cells: "gaps", units: 400 } as const;
const NOISED_ANALYSES: Readonly<Record<string, Mapping>> = {
	"table of unlisted wards": { kind: "table_one", by: "ward", columns: ["age", "died"] },
	"curves of unlisted wards": { kind: "kaplan_meier", time: "days", event: "died", by: "ward" },
	"regression on unlisted wards": { kind: "glm", formula: "died ~ ward" },
	"capped errors": { kind: "model_performance", score: "age", outcome: "cost", by: "ward", sites: true },
};
const noisedAnalyses = Object.entries(NOISED_ANALYSES).map(
	([name, analysis]) =>
		[
			`private ${name}`,
			buildJob({ technique: "study", privacy: NOISED, analyses: [analysis] }, GAPS),
		] as const,
);
const trainings = Object.entries(LABELS).map(([name, [data, shape]]) => {
	const keys = { data: { features: ["age"], ...data }, privacy: EXACT, leaveSitesOut: true };
	return [
		`left-out sites, for ${name}`,
		buildJob({ ...keys, model: { kind: "boosted_splines" } }, shape),
	] as const;
});

/** Every run continues to the job's end, so a training is cheated only where it measures its models. */
function chooseRounds(starts: readonly RoundStart[], { file }: GeneratedJob): readonly RoundStart[] {
	if (!file.leaveSitesOut) return starts;
	const testing = starts.filter(({ state }) => decodeJobState(state).phase === "testing");
	// The first sum has the sites' verdicts, and the last has their rows.
	const sampled = [testing[0]!, testing[testing.length >> 1]!, ...Array(3).fill(testing.at(-1))];
	return IS_FULL ? testing : sampled;
}

/** The lies take turns. */
function chooseLies(turn: number): [string, Lie][] {
	const all = Object.entries(LIES);
	return IS_FULL ? all : [all[turn % all.length]!];
}

test.for(
	[...studies, ...trainings, ...analyses, ...noisedAnalyses].map(([name, job], index) => ({
		name,
		job,
		index,
	})),
)("$name survives false totals", { tags: "slow", timeout: 900_000 }, async ({ job, index }) => {
	const starts: RoundStart[] = [];
	const honest = await runInProcess(job, sites, { alter: (start) => void starts.push(start) });
	expect(honest).toEqual({ end: "completed" });

	const isWide = job.file.privacy === EXACT;
	for (const [turn, from] of chooseRounds(starts, job).entries())
		for (const [name, lie] of chooseLies(index + turn)) {
			const alter: Cheating["alter"] = ({ round }, sum, own) => {
				if (round === from.round) applyLie(lie, sum, own, isWide);
			};
			const finding = await runInProcess(job, sites, { from, alter }).then(
				() => undefined,
				(error: Error) => error.stack,
			);
			expect.soft(finding, `${name} in round ${from.round}`).toBeUndefined();
		}
});
