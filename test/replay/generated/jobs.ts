/** Draws the differentially private jobs that the audit can run from the job generator (test/generated). */
import { hash } from "node:crypto";
import * as fc from "fast-check";
import { AlthingError } from "#crypto/error.ts";
import * as catalog from "#src/catalog/allTechniques.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { Technique } from "#src/jobs/technique.ts";
import type { JobTraits } from "#src/jobs/traits.ts";
import { admit } from "../../generated/generator/admission.ts";
import { anyDice, type Dice } from "../../generated/generator/dice.ts";
import { expectedDatasets, type GeneratedJob, jobsOf } from "../../generated/generator/jobs.ts";
import { drawTable, nameOf, type Table } from "../../generated/generator/tables.ts";
import type { Mapping } from "../../generated/generator/vocabulary.ts";
import { isAffordable } from "../../generated/runners/cost.ts";
import { planJob } from "../../generated/runners/plans.ts";
import { UNITS } from "./units.ts";

/** Boosted splines never have noise. */
const TECHNIQUES = Object.entries<Technique>(catalog).filter(([name]) => !name.endsWith("Splines"));
/** Most MPC and homomorphic jobs are exact. */
const MAX_CANDIDATES = 200;
const MAX_ROUNDS = 12;
const STREAMED_SHARE = 0.15;

export type Rejection = "not private" | "refused" | "too costly";

export interface PrivateJob extends GeneratedJob {
	readonly traits: JobTraits;
	readonly isAlone: boolean;
	/** For further choices, which the seed also determines. */
	readonly dice: Dice;
}

export interface Draw {
	/** Undefined if every candidate was rejected. */
	readonly job: PrivateJob | undefined;
	/** One entry for each candidate that was passed over. */
	readonly rejections: readonly Rejection[];
}

/** Consecutive seeds take turns among the techniques. */
export function techniqueAt(seed: number): string {
	return TECHNIQUES[seed % TECHNIQUES.length]![0];
}

export async function drawPrivateJob(seed: number): Promise<Draw> {
	const [, technique] = TECHNIQUES[seed % TECHNIQUES.length]!;
	const dice = await sampleOne(anyDice, `${seed}`);
	const rejections: Rejection[] = [];

	while (rejections.length < MAX_CANDIDATES) {
		const tables = [{ ...drawTable(dice), units: UNITS, isStreamed: dice.chance(STREAMED_SHARE) }];
		const members = dice.pick([2, 3, 3, 3, 3, 4]);
		const job = await sampleOne(jobsOf(technique, { tables, members }), `${seed}/${rejections.length}`);
		const traits = judge(job);
		if (typeof traits !== "string")
			return { job: { ...job, traits, dice, isAlone: technique.alone === true }, rejections };
		rejections.push(traits);
	}
	return { job: undefined, rejections };
}

/** Returns a job that was written by hand for one organization and a table of the generator. */
export async function writtenJob(file: Mapping): Promise<PrivateJob> {
	const table: Table = { units: UNITS, label: "binary", hasPersons: false, cells: "clean" };
	const job = { file: { ...file, data: { set: nameOf(table) } }, table, members: 1, stretched: [] };
	const traits = traitsOf(admit(job.file, expectedDatasets(job)).spec);
	return { ...job, traits, isAlone: true, dice: await sampleOne(anyDice, "written") };
}

/** Close seeds of fast-check start with similar values, so the seed is a hash. */
async function sampleOne<Value>(arbitrary: fc.Arbitrary<Value>, name: string): Promise<Value> {
	const seed = hash("sha256", name, "buffer").readInt32LE();
	return (await fc.sample(arbitrary, { seed, numRuns: 1 }))[0]!;
}

function judge(job: GeneratedJob): JobTraits | Rejection {
	try {
		const datasets = expectedDatasets(job);
		if (traitsOf(admit(job.file, datasets).spec).promise === undefined) return "not private";

		const { spec, plan, who } = planJob(job, datasets);
		const traits = traitsOf(spec);
		const cost = {
			...plan,
			...who,
			finishesEarly: traits.finishesEarly,
			parameters: traits.model?.parameters(),
		};
		return isAffordable(job, cost, MAX_ROUNDS) ? traits : "too costly";
	} catch (error) {
		if (error instanceof AlthingError) return "refused";
		throw new Error(`Planning fails for ${JSON.stringify(job)}`, { cause: error });
	}
}
