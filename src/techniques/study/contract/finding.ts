/**
 * An analysis reports a warning or a refusal as a finding: a code with facts, and no sentence. ../README.md describes how
 * findings are certified and shown.
 */
import type { z } from "zod";

export interface Finding {
	/** Stable, as `study.reason`, for programs. */
	readonly code: string;
	readonly facts: Facts;
}

/** Plain JSON. Everyone who sees the answer sees them, so round a number and leave out a small count before you store it. */
export interface Facts {
	/** Selects among the sentences of one code. */
	readonly variant?: string;
	/** Further findings, whose sentences follow this one's. */
	readonly advice?: readonly Finding[];
	readonly [name: string]: unknown;
}

/** An analysis returns a {@link Finding}. The job's view adds `message`, which is all that some stored answers have. */
export interface Warning {
	readonly code: string;
	readonly facts?: Facts;
	readonly message?: string;
}

/** Why an analysis was refused or a site excluded. It is like a {@link Warning}, but its sentence is `reason`. */
export interface Cause {
	readonly code: string;
	readonly facts?: Facts;
	readonly reason?: string;
	/** The job's view adds the nearest analysis that avoids the cause, if there is one. */
	readonly remedy?: JobKeys;
	/** The job's view adds it to a refusal that has facts. `reason` is then `explanation`, followed by the step's text. */
	readonly nextStep?: NextStep;
	readonly explanation?: string;
}

/** A job or an analysis, as a job file has it. */
export type JobKeys = Readonly<Record<string, unknown>>;

/** What to run after a refusal: the study `job`, or else the RPC `method`, which shows what the user needs to know. */
export interface NextStep {
	/** The start of a sentence, such as "To continue without `ridge`". */
	readonly purpose: string;
	/** The whole sentence, which ends with a line for a job file or a shell. */
	readonly text: string;
	readonly job?: JobKeys | undefined;
	readonly method?: string;
	readonly params?: Readonly<Record<string, string>>;
}

/** An analysis returns a {@link Finding}. The job's view replaces it with its sentence. */
export type Remark = Finding | string;

export interface Writer {
	/** Writes the sentence of a finding that is among the facts. */
	describe(finding: Finding): string;
}

/** By key, the schemas of a finding's facts and its current sentence. ../findings/table.ts builds one. */
export interface FindingTable {
	readonly shapes: Readonly<Record<`study.${string}`, z.ZodRawShape>>;
	readonly sentences: Readonly<Record<string, (facts: never, writer: Writer) => string>>;
}
