/**
 * A sample technique, and the smallest one whose rounds are sums: it counts the records of all participants with secure
 * aggregation and without noise. To start your own, copy this folder to src/techniques.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import { aggregated } from "#src/jobs/commonDisclosures.ts";
import { assumedCorrupt, jobName, minimumSurvivors, phaseTimeoutMs } from "#src/jobs/keys/commonKeys.ts";
import { waitingKeys } from "#src/jobs/keys/waitingKeys.ts";
import { type SumPlan, sumBytes } from "#src/jobs/sumRounds.ts";
import type { Technique } from "#src/jobs/technique.ts";
import { PLAIN_ROUNDS } from "#src/jobs/traits.ts";
import { presentTally } from "./presentation.ts";

const schema = z.strictObject({
	name: jobName,
	technique: z.literal("tally"),
	...waitingKeys,
	data: z.strictObject({ set: jobName.describe("The dataset whose records are counted.") }),
	aggregation: z.strictObject({ assumedCorrupt, minimumSurvivors, phaseTimeoutMs }).prefault({}),
});
type TallyJob = z.infer<typeof schema>;

const RING = { length: 2, modulusBits: 32 } as const;
const hash = (spec: TallyJob) => hashFields("althing/tally-job/1", encodeCanonical(spec as never));

export const tally: Technique<TallyJob> = {
	name: "tally",
	title: "Record tally",
	schema,
	validated: (spec) => spec,
	resolved: (spec) => spec,
	hash,
	traits: () => ({
		...PLAIN_ROUNDS,
		rounds: 1,
		promise: undefined,
		recorded: { privacy: { mechanism: "none" }, mechanism: "none", model: {} },
	}),
	disclosure: () => ({
		status: "stable",
		items: [aggregated("record_count", "the total number of records", { mechanism: "none" })],
	}),
	present: presentTally,
	plan: () => ({}),
	jobPlan: (spec, who): SumPlan => ({
		...RING,
		rounds: 1,
		wrapProbability: 0,
		hash: hashFields("althing/tally-plan/1", hash(spec), encodeCanonical({ ...who })),
		planned: {},
		initialState: () => encodeCanonical(null),
		answer: (state) => (decodeCanonical(state) as object | null) ?? undefined,
		charges: () => [],
		total: [],
		footprintBytes: ({ participants }) => sumBytes(RING, participants),
		messageBytes: 4 * RING.length,
		passes: { kind: "none", because: "a tally needs all records in memory" },
		mechanism: () => ({}),
	}),
	unfit: () => undefined,
	workerTasks: async () => (await import("./workerTasks.ts")).tallyTasks,
};
