/** Keeps a file registered for a federated validation, until the job ends. */
import { stampFileSchema } from "#src/data/fieldSources.ts";
import type { Proposal } from "#src/techniques/queries/proposal.ts";
import type { CallContext } from "../../api/call.ts";
import { isOverHere } from "../../api/jobs/jobEnds.ts";
import type { JobSummary } from "../../api/jobs/jobs.ts";
import type { ValidatedFile } from "../../api/jobs/jointTraining.ts";
import { abandon } from "../agree/proposing.ts";
import {
	explainFixedSchema,
	inheritReading,
	listModelInputs,
	matchValidatedFile,
} from "../agree/validatedFile.ts";
import { describeUnresolved, judgeMatch } from "../member/fileCheck.ts";
import { prepareRegistration, registerFile } from "../member/ownFile.ts";
import { findJobStatus, type JointParts } from "../runs/parts.ts";
import { type JointRun, storedCaller, VALIDATION_RUN } from "../runs/runs.ts";
import { findOwnJob } from "./jointMeasurement.ts";

/**
 * Registers the submitter's file under the name of the expected schema, and submits the job. After a refusal, the file is
 * not registered.
 * @throws AlthingError `data.*`, `budget.unit`, and as `submit`
 */
export async function submitWithFile(
	parts: JointParts,
	{ acceptMapping, answers, strict, ...given }: ValidatedFile,
	expected: Proposal,
	submit: () => Promise<JobSummary>,
	context: CallContext,
): Promise<JobSummary & { warnings: string[] }> {
	const { schema, targets } = expected;
	const match = await matchValidatedFile(parts, { ...given, answers }, expected);
	const verdict = judgeMatch(match, { acceptMapping, strict }, targets);
	if ("error" in verdict) throw verdict.error;

	const { file, notices } = inheritReading(parts, given, expected, match.header);
	const { registration, header } = await prepareRegistration(
		parts,
		file,
		schema,
		verdict.mapping,
		match.header,
	);
	const { name } = schema;
	await parts.runs.put({ dataset: name, name, caller: storedCaller(context.caller), ...VALIDATION_RUN });
	try {
		const sources = stampFileSchema(schema, [], { kind: "exact" });
		const warnings = await registerFile(
			parts,
			{ registration: { ...registration, sources }, header, modelInputs: listModelInputs(expected) },
			context,
		).catch((error: unknown) => explainFixedSchema(error, expected));
		const job = await submit();
		await parts.runs.update(name, { measurement: job.id });
		return { ...job, warnings: [...describeUnresolved(verdict.unresolved), ...notices, ...warnings] };
	} catch (error) {
		await abandon(parts, name, context);
		throw error;
	}
}

/** Removes the dataset of a validation that has ended, so that its records and their spending can join another dataset. */
export async function removeIfEnded(parts: JointParts, run: JointRun, context: CallContext): Promise<void> {
	const { dataset } = run;
	const id = run.measurement ?? (await findOwnJob(parts, dataset, "study"));
	const status = id === undefined ? undefined : await findJobStatus(parts, id);
	if (status === undefined || isOverHere(status.state)) await abandon(parts, dataset, context);
}
