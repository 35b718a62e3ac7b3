/**
 * The interface of a program that runs under secret sharing. A program builds circuits, derives an
 * organization's inputs from its records, and turns the opened values into a result. Programs are listed in
 * allPrograms.ts.
 *
 * @example programs/statistics/sum.ts
 */
import type { z } from "zod";
import type { DatasetSchema } from "../../data/schema.ts";
import type { QueryRecords } from "../queries/records.ts";
import type { FieldName } from "./circuit.ts";
import type { Revealed } from "./revealed.ts";
import type { StageCircuit } from "./stageCircuit.ts";

/** The key `program` of a job file: which one, and what it is to do. */
export interface ProgramChoice {
	readonly name: string;
}

export interface Program<Choice extends ProgramChoice = ProgramChoice> {
	readonly name: Choice["name"];
	/** One line for people: what they learn from it. */
	readonly summary: string;
	/** A strict object whose `name` is the literal {@link name}. */
	readonly schema: z.ZodType<Choice>;
	readonly field: FieldName;
	/**
	 * Writes the circuits, one function a stage, from the choice, the records' public description and the number of
	 * parties alone: every party does it for itself and must come to the same. What a stage keeps stays on shares until the
	 * next; a crash repeats one stage.
	 * @throws AlthingError `job.invalid` for a choice that such records, or so many parties, cannot carry out
	 */
	stages(choice: Choice, description: DatasetSchema): readonly ((circuit: StageCircuit) => void)[];
	/**
	 * What this site shares, by the names that the circuits ask for: integers below 2^53 in absolute value, as many as
	 * the circuit says whatever the records are.
	 * @param inputs only names asked for in one stage
	 * @throws AlthingError `query.*`, of columns alone and never of a record; `mpc.many_records` (recordCaps.ts)
	 */
	inputs(
		choice: Choice,
		records: QueryRecords,
		inputs: readonly string[],
		description: DatasetSchema,
	): Readonly<Record<string, Float64Array>>;
	/**
	 * Everything that the circuits open about records, for the job's disclosure statement.
	 * @param isPrivate whether the circuits are written in the form that takes noise
	 */
	revealed(choice: Choice, isPrivate: boolean): readonly Revealed[];
	/** What people read: plain data. */
	result(choice: Choice, opened: Opened, description: DatasetSchema): object;
}

/** What the stages opened. */
export interface Opened {
	/** By the names of the circuits' outputs: integers, centred around zero. */
	readonly outputs: Readonly<Record<string, readonly bigint[]>>;
	/** Organizations whose records are in it. */
	readonly contributors: number;
	/** Their peer ids, by place. */
	readonly organizations: readonly string[];
	/** Standard deviation of all noise under a name ({@link StageCircuit.noised}), in the units of its vector; 0 without. */
	deviation(name: string): number;
}
