/** A differentially private sum of labels. The job's name chooses a mistake that its author makes. */
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { aggregated } from "#src/jobs/commonDisclosures.ts";
import { sumOverUnits, type Unit } from "#src/jobs/kernel/sumOverUnits.ts";
import type { SumPlan, SumTasks } from "#src/jobs/sumRounds.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { PARTITIONS } from "#src/privacy/budget/records.ts";
import { sensitivityOf } from "#src/privacy/kernel/unitSums.ts";
import { planNoiseShares } from "#src/privacy/noiseShares.ts";
import { tally as sample } from "#test/samples/tally/technique.ts";

const SUM = { length: 2, bound: 1, scale: 1000, coordinateBound: 2 ** 24, modulusBits: 32 } as const;
const PRIVACY = { mechanism: "distributed_gaussian", epsilon: 1, delta: 1e-6 } as const;
export const NOISE_MULTIPLIER = 6;

function write(mistake: string, { labels: [label = 0] }: Unit, vector: Float64Array): void {
	if (mistake === "record-in-error" && label > 1) throw new Error(`Mrs Smith has ${label}`);
	vector[0] = mistake === "no-clipping" ? label : Math.min(1, label);
}

const tasks: SumTasks = {
	contribute: async (job) => {
		const { name } = job.spec;
		const planned = job.plan as number;
		const sigmaLocal = name === "no-noise" ? undefined : planned * (name === "little-noise" ? 0.99 : 1);
		return {
			result: { output: sumOverUnits(job, { ...SUM, sigmaLocal, write: (...to) => write(name, ...to) }) },
		};
	},
	apply: async (_, { sum }) => ({
		result: { state: encodeCanonical({ total: (sum[0]! | 0) / SUM.scale }), metrics: {} },
	}),
};

const { present: _, ...unpresented } = sample;

export const tally: typeof sample = {
	...unpresented,
	traits: (spec) => ({
		...sample.traits(spec),
		promise: spec.name === "no-statement" ? undefined : { ...PRIVACY, coversOrganization: false },
		recorded: { privacy: PRIVACY, mechanism: PRIVACY.mechanism, model: {} },
	}),
	disclosure: () => ({ status: "stable", items: [aggregated("total", "the sum of the labels", PRIVACY)] }),
	plan: (_, { minimumSurvivors, participants }) =>
		planNoiseShares({
			noiseMultiplier: NOISE_MULTIPLIER,
			sensitivity: sensitivityOf(SUM.scale, SUM.length, SUM.modulusBits),
			minimumSurvivors,
			knownShares: 1,
			maximumContributors: participants,
		}).sigmaLocal,
	jobPlan: (spec, who, planned): SumPlan => {
		const event = gaussian(NOISE_MULTIPLIER);
		const costs = PARTITIONS.map((partition) => ({ partition, event, extraDelta: 0 }));
		const charged =
			{ "no-charge": [], "no-round-charge": [], "one-partition": costs.slice(1) }[spec.name] ?? costs;
		const total = spec.name === "no-charge" ? [] : costs;
		return { ...(sample.jobPlan(spec, who, planned) as SumPlan), planned, charges: () => charged, total };
	},
	workerTasks: async () => tasks,
};
