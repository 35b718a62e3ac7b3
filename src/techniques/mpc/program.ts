/**
 * The interface of a program that runs under secret sharing. A program builds a circuit, derives an
 * organization's inputs from its records, and turns the opened values into a result. Programs are listed in
 * allPrograms.ts.
 *
 * @example programs/statistics/sum.ts
 */

import type { z } from "zod";
import type { DatasetSchema } from "../../data/schema.ts";
import type { QueryRecords } from "../queries/records.ts";
import type { FieldName } from "./circuit.ts";
import type { PersonKeys } from "./countedRows.ts";
import type { Revealed } from "./revealed.ts";
import type { StageCircuit } from "./stageCircuit.ts";

/** The `program` key of a job file: the program's name and options. */
export interface ProgramChoice {
	readonly name: string;
}

export interface Program<Choice extends ProgramChoice = ProgramChoice> {
	readonly name: Choice["name"];
	/** A one-line description of the result. */
	readonly summary: string;
	/** A strict object whose `name` is the literal {@link name}. */
	readonly schema: z.ZodType<Choice>;
	readonly field: FieldName;
	/**
	 * Writes the circuit. It may depend only on the job's keys, the public schema and the number of parties, so that
	 * every party derives the same one.
	 * @throws AlthingError `job.invalid` for keys that the schema or the number of parties cannot support
	 */
	write(circuit: StageCircuit, choice: Choice & PersonKeys, description: DatasetSchema): void;
	/**
	 * Returns this organization's inputs by name: integers below 2^53 in magnitude, with the lengths that the
	 * circuit declares. A program with noise must respect `rowLimits`, as `countedRows` does.
	 * @param inputs the names that the circuit requests
	 * @throws AlthingError `query.*`, about columns and never about a record; `mpc.many_records`
	 *   (recordCaps.ts)
	 */
	inputs(
		choice: Choice & PersonKeys,
		records: QueryRecords,
		inputs: readonly string[],
		description: DatasetSchema,
	): Readonly<Record<string, Float64Array>>;
	/**
	 * Everything that the circuit opens about records, for the job's disclosure statement.
	 * @param isPrivate whether the circuit is written in the form that takes noise
	 */
	revealed(choice: Choice, isPrivate: boolean): readonly Revealed[];
	/** Returns the result for users, as plain data. */
	result(choice: Choice & PersonKeys, opened: Opened, description: DatasetSchema): object;
}

/** The outputs of the circuit. */
export interface Opened {
	/** Signed integers, by output name. */
	readonly outputs: Readonly<Record<string, readonly bigint[]>>;
	/** The number of organizations that contributed records. */
	readonly contributors: number;
	/** Their peer IDs, by party index. */
	readonly organizations: readonly string[];
	/**
	 * Returns the standard deviation of the total noise on a vector ({@link StageCircuit.noised}), in its
	 * units; 0 without noise.
	 */
	deviation(name: string): number;
}
