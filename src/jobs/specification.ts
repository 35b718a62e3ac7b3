/** The keys that every job file has, and how a job is read from YAML or checked as an object. */

import { z } from "zod";
import { withMiddles } from "../data/features/middles.ts";
import type { DatasetSchema } from "../data/schema.ts";
import { checkValue } from "../yaml/issues.ts";
import { readYaml } from "../yaml/read.ts";

/** Whom a job's start waits for. A list holds peer ids. */
export type WaitFor = "all" | "quorum" | string[];

/** A job of any technique. */
export interface Specification {
	readonly name: string;
	readonly technique: string;
	readonly description?: string | undefined;
	readonly waitFor?: WaitFor | undefined;
	readonly expires?: string | undefined;
	/** In a signed job, the peer id of its submitter, if that contributes no records and only receives the result. */
	readonly recipient?: string | undefined;
	readonly data: {
		/** The name under which every organization registered its dataset. */
		readonly set: string;
		/** The schema that all participants share. Absent if each has different columns. */
		readonly description?: DatasetSchema | undefined;
	};
	readonly aggregation: {
		readonly minimumSurvivors?: number | undefined;
		readonly assumedCorrupt?: 1 | undefined;
		/** Only in stored jobs (keys/cohortSize.ts). */
		readonly cohortSize?: number | undefined;
		readonly phaseTimeoutMs: number;
		readonly contributionTimeoutMs?: number | undefined;
		readonly pipelined?: boolean | undefined;
	};
}

/**
 * Reads a job from YAML or JSON text.
 * @param file names the text in errors
 * @throws AlthingError `job.invalid_file` with the file, line, column and key, and what is allowed there
 */
export function readSpecification<T>(text: string, file: string, schema: z.ZodType<T>): T {
	return readYaml(text, z.preprocess(withMiddles, schema), { file, code: "job.invalid_file" }).data;
}

/**
 * Checks a job that arrived as an object, over RPC or from a peer.
 * @throws AlthingError `job.invalid`
 */
export function checkSpecification<T>(value: unknown, schema: z.ZodType<T>): T {
	return checkValue(value, schema, { code: "job.invalid", root: "job" });
}
