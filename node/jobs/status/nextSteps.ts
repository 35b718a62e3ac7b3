/** Adds the next step to the refusal of a study before approval. Only the submitter's node looks for one. */

import { setImmediate } from "node:timers/promises";
import { AlthingError, unlessRefused } from "#crypto/error.ts";
import { parseOpenJob } from "#src/catalog/protocolChoice.ts";
import { jobHeadSchema } from "#src/catalog/specification.ts";
import { readSpecification } from "#src/jobs/specification.ts";
import { type Check, correctStudy } from "#src/techniques/study/remedies/corrections.ts";
import type { JsonObject } from "../../api/common.ts";
import type { JobCheck } from "../../api/jobs/jobStatus.ts";

/** Checks a parsed job, and may throw the same errors as submitting it. */
type Judge = (spec: JsonObject) => Promise<Pick<JobCheck, "problems">>;

/** A study is never proposed with one of these. */
const REFUSALS = /^(job\.(invalid|invalid_file|unknown_data)|expression\.\w+|data\.bad_derivation)$/;

/** Returns a job's keys without any defaults, or none if the text is not a job of a known technique. */
export function readWrittenJob(text: string): JsonObject {
	return unlessRefused(() => readSpecification(text, "job", jobHeadSchema) as JsonObject) ?? {};
}

/** @param text the job file that was checked */
export async function addStepToCheck(found: JobCheck, text: string, judge: Judge): Promise<JobCheck> {
	const [first, ...others] = found.problems;
	const written = first && readWrittenJob(text);
	if (first === undefined || written?.technique !== "study") return found;

	// A problem lacks the facts of its error. If the job was planned, the problem is a policy's, and has none.
	const check = checkWith(judge);
	const refusal =
		found.cost === undefined ? await check(written) : new AlthingError(first.code, first.message);
	const nextStep = refusal && (await correctStudy(written, refusal, check));
	return nextStep ? { ...found, problems: [{ ...first, nextStep }, ...others] } : found;
}

/** Returns the error of a submission, with the step at the end of its message and among its facts. */
export async function addStepToError(error: unknown, written: JsonObject, judge: Judge): Promise<unknown> {
	if (!(error instanceof AlthingError) || !REFUSALS.test(error.code)) return error;
	const nextStep = await correctStudy(written, error, checkWith(judge));
	if (nextStep === undefined) return error;
	const { code, message, facts } = error;
	return new AlthingError(code, `${message}\n${nextStep.text}`, { ...facts, nextStep }, { cause: error });
}

function checkWith(judge: Judge): Check {
	return async (job) => {
		// A long formula takes tens of milliseconds to check, and the node's messages must not wait for all checks.
		await setImmediate();
		try {
			const { problems } = await judge({ ...parseOpenJob(JSON.stringify(job), "job") });
			// It is usual to submit a study of other members' records.
			const problem = problems.find(({ code }) => code !== "policy.no_data");
			return problem && new AlthingError(problem.code, problem.message);
		} catch (error) {
			if (error instanceof AlthingError) return error;
			throw error;
		}
	};
}
