/** The interface of a program that runs as a garbled circuit. Programs are listed in allPrograms.ts. */

import type { z } from "zod";
import type { QueryRecords } from "../../queries/records.ts";
import type { PersonKeys } from "../countedRows.ts";
import type { Revealed } from "../revealed.ts";
import type { ProgramCircuit } from "./programCircuit.ts";

export interface GarbledProgram<Choice extends { readonly name: string } = { readonly name: string }> {
	readonly name: Choice["name"];
	/** A one-line description of the result. */
	readonly summary: string;
	/** A strict object whose `name` is the literal {@link name}. */
	readonly schema: z.ZodType<Choice>;
	/**
	 * Builds the circuit from the job's keys only. Every organization must derive the same one.
	 * @throws AlthingError `job.invalid` for unsupported keys
	 */
	write(choice: Choice & PersonKeys, circuit: ProgramCircuit): void;
	/**
	 * Returns this organization's inputs by name, as integers in [0, 2^53).
	 * @throws AlthingError `query.*`, about columns and never about a record; `mpc.many_records`
	 *   (mpc/recordCaps.ts)
	 */
	inputs(choice: Choice & PersonKeys, records: QueryRecords): Readonly<Record<string, Float64Array>>;
	/** Everything that the circuit opens about records, for the job's disclosure statement. */
	revealed(choice: Choice): readonly Revealed[];
	/** Returns the result for users, as plain data. */
	result(choice: Choice, told: CircuitOutputs): object;
}

/** The outputs of a circuit. */
interface CircuitOutputs {
	/** One nonnegative integer per lane, by output name. */
	readonly outputs: Readonly<Record<string, readonly bigint[]>>;
	/** The contributors' peer IDs, by party index. */
	readonly contributors: readonly string[];
}
