/** The interface of a program that runs as a garbled circuit. Programs are listed in allPrograms.ts. */
import type { z } from "zod";
import type { QueryRecords } from "../../queries/records.ts";
import type { Revealed } from "../revealed.ts";
import type { ProgramCircuit } from "./programCircuit.ts";

export interface GarbledProgram<Choice extends { readonly name: string } = { readonly name: string }> {
	readonly name: Choice["name"];
	/** One line for people: what they learn from it. */
	readonly summary: string;
	/** A strict object whose `name` is the literal {@link name}. */
	readonly schema: z.ZodType<Choice>;
	/**
	 * Writes the circuit, from the choice alone: every organization does it for itself and must come to the same.
	 * @throws AlthingError `job.invalid` for a choice that cannot be carried out
	 */
	write(choice: Choice, circuit: ProgramCircuit): void;
	/**
	 * What this site may be asked for, by the names that the circuit has: whole numbers from 0, below 2^53.
	 * @throws AlthingError `query.*`, of columns alone and never of a record; `mpc.many_records` (mpc/recordCaps.ts)
	 */
	inputs(choice: Choice, records: QueryRecords): Readonly<Record<string, Float64Array>>;
	/** Everything that the circuit opens about records, for the job's disclosure statement. */
	revealed(choice: Choice): readonly Revealed[];
	/** What people read: plain data. */
	result(choice: Choice, told: Told): object;
}

/** What the circuit told. */
interface Told {
	/** By output: whole numbers from 0, one a lane. */
	readonly outputs: Readonly<Record<string, readonly bigint[]>>;
	/** Peer ids of those whose records are in it, by place. */
	readonly contributors: readonly string[];
}
