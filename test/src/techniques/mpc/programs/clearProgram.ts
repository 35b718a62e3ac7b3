/** A program carried out in the clear, with the inputs that it takes of each site's records. */
import type { DatasetSchema } from "#src/data/schema.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { scheduleOf } from "#src/techniques/mpc/execution/schedule.ts";
import type { Program, ProgramChoice } from "#src/techniques/mpc/program.ts";
import { NOISE, StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import type { QueryRecords } from "#src/techniques/queries/records.ts";
import { runInTheClear } from "../inTheClear.ts";

/** The sets of parties that share keys among 16. */
export const SETS_OF_SIXTEEN = 11_440;

export interface ProgramRun {
	readonly result: unknown;
	readonly outputs: Readonly<Record<string, readonly bigint[]>>;
	/** After the inputs. */
	readonly rounds: number;
	readonly openings: number;
}

/**
 * @param program with its choice as a job file has it
 * @param sites records of each, all of the same description
 * @param noise standard deviation of what each party adds to a vector where the job has a promise; absent without one
 * @param roundingSets as in `runInTheClear`: {@link SETS_OF_SIXTEEN} gives the largest rounding errors
 */
export function runProgram<Choice extends ProgramChoice>(
	program: Program<Choice>,
	written: object,
	sites: readonly QueryRecords[],
	description = {} as DatasetSchema,
	noise?: number,
	roundingSets = 1,
): ProgramRun {
	const choice = program.schema.parse({ name: program.name, ...written });
	const parties = sites.length;
	const random = seededRandomForTests(7);
	const stage = new StageCircuit(program.field, {
		parties,
		contributors: parties,
		isPrivate: noise !== undefined,
	});
	program.write(stage, choice, description);
	const circuit = stage.build();
	const inputs = sites.map((records, place) => {
		const wanted = circuit.instructions.flatMap((instruction, register) =>
			instruction.op === "input" && instruction.party === place
				? [{ name: instruction.name, length: circuit.lengths[register]! }]
				: [],
		);
		const own = wanted.filter(({ name }) => !name.startsWith(NOISE)).map(({ name }) => name);
		const given = program.inputs(choice, records, own, description);
		return Object.fromEntries(
			wanted.map(({ name, length }) => {
				if (name.startsWith(NOISE)) return [name, Array.from({ length }, () => normal(random, noise!))];
				if (given[name]?.length !== length) throw new Error(`${name} has ${given[name]?.length} elements`);
				return [name, Array.from(given[name], BigInt)];
			}),
		);
	});
	const { outputs, openings } = runInTheClear(circuit, { inputs, random, roundingSets });
	const organizations = sites.map((_, place) => `site ${place}`);
	const deviation = () => (noise ?? 0) * Math.sqrt(parties);
	return {
		result: program.result(choice, { outputs, contributors: parties, organizations, deviation }, description),
		outputs,
		rounds: scheduleOf(circuit).layers.length - 1,
		openings,
	};
}

/** Box and Muller 1958, rounded. */
function normal(random: () => number, deviation: number): bigint {
	const length = Math.sqrt(-2 * Math.log(1 - random()));
	return BigInt(Math.round(deviation * length * Math.cos(2 * Math.PI * random())));
}
