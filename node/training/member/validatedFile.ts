/** This organization's file for a federated validation, which is registered only until the job ends. */
import { stampFileSchema } from "../../../src/data/fieldSources.ts";
import { overriding, sameName } from "../../../src/data/formats/statedFormats.ts";
import { isSameValue } from "../../../src/data/schemaDifferences.ts";
import type { Proposal } from "../../../src/techniques/queries/proposal.ts";
import type { CallContext } from "../../api/call.ts";
import type { FitChoices } from "../../api/jobs/fileFit.ts";
import { isFinal } from "../../api/jobs/jobEnds.ts";
import type { JobSummary } from "../../api/jobs/jobs.ts";
import type { ValidatedFile } from "../../api/jobs/jointTraining.ts";
import type { RegisteredDataset } from "../../data/registered.ts";
import { convertsFile } from "../../models/inputFormats.ts";
import { compareDelivery, listDeliveries } from "../again/delivery.ts";
import { abandon } from "../agree/proposing.ts";
import { findOwnJob } from "../measure/jointMeasurement.ts";
import { findJobStatus, type JointParts } from "../runs/parts.ts";
import { type JointRun, storedCaller, VALIDATION_RUN } from "../runs/runs.ts";
import { describeUnresolved, type FileMatch, judgeMatch, matchGivenFile } from "./fileCheck.ts";
import { findEarlierMapping, type GivenFile, prepareRegistration, registerFile } from "./ownFile.ts";

/** A member that has the model's dataset reads the file as it would read that dataset's next delivery. */
export async function matchValidatedFile(
	parts: JointParts,
	given: GivenFile & FitChoices,
	expected: Proposal,
): Promise<FileMatch> {
	const trained = findTrainingSet(parts, expected);
	const asDelivery = trained && (await compareDelivery(parts, trained, given, expected.targets));
	return (
		asDelivery ?? matchGivenFile(parts, given, expected, undefined, await findEarlierMapping(parts, given))
	);
}

/**
 * Returns the file with the formats that it takes over from the model's dataset, and a notice if it also takes over a
 * mapping. Any other job's file is returned as it is.
 */
export function inheritReading(
	parts: JointParts,
	given: GivenFile,
	expected: Proposal,
	header: readonly string[],
): { file: GivenFile; notices: string[] } {
	const trained = findTrainingSet(parts, expected);
	if (trained === undefined) return { file: given, notices: [] };

	const { stated = {}, location } = listDeliveries(trained).at(-1)!;
	// Another program may have written the file, so its encoding and layout are its own.
	const { encoding, layout, formats = {}, ...common } = overriding(trained.stated ?? {}, stated);
	const present = Object.entries(formats).filter(([name]) => sameName(header, name) !== undefined);
	const file = { ...given, ...overriding({ ...common, formats: Object.fromEntries(present) }, given) };

	const mapping = location.mapping as GivenFile["mapping"];
	const isConverted = given.mapping === undefined && convertsFile({ mapped: mapping !== undefined, mapping });
	const notice = `The file is read through the mapping of dataset ${trained.name}. To read it in another way, pass --mapping.`;
	return { file, notices: isConverted ? [notice] : [] };
}

function findTrainingSet(
	{ datasets }: JointParts,
	{ schema, trainedOn }: Proposal,
): RegisteredDataset | undefined {
	const dataset = trainedOn === undefined ? undefined : datasets.get(trainedOn);
	if (dataset === undefined || listDeliveries(dataset).length === 0) return undefined;
	return isSameValue({ ...dataset.description, name: schema.name }, schema) ? dataset : undefined;
}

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
			{ registration: { ...registration, sources }, header },
			context,
		);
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
	if (status === undefined || isFinal(status.state) || status.state === "missed")
		await abandon(parts, dataset, context);
}
