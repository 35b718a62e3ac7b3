/**
 * `job.file`: takes the file that a member names for a job. It becomes a new dataset for a proposal or a validation, corrects the reading
 * of a dataset that the members have measured, or joins a dataset as a delivery for a later training.
 */

import { AlthingError } from "#crypto/error.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { listLabelColumns } from "#src/data/derivation/effectiveSchema.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { stampFileSchema } from "#src/data/fieldSources.ts";
import { allowsFileNotices } from "#src/techniques/queries/fileNotices.ts";
import { isMeasuring } from "#src/techniques/queries/followedBy.ts";
import { type Proposal, readProposal } from "#src/techniques/queries/proposal.ts";
import type { CallContext } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type { FileFit, FitChoices, MatchRequest } from "../../api/jobs/fileFit.ts";
import { isEnd } from "../../api/jobs/jobEnds.ts";
import type { NamedFileResult, NameFileRequest } from "../../api/jobs/jointTraining.ts";
import { misuse } from "../../api/misuse.ts";
import { mappingOf } from "../../data/registered.ts";
import { organizationOf } from "../../jobs/runs/jobEvents.ts";
import type { JobRuntime } from "../../jobs/runtime/jobRuntime.ts";
import { deliverFile, findProposal, matchDelivery, requireUnused } from "../again/delivery.ts";
import { explainClosedJob } from "../member/closedJob.ts";
import { describeUnresolved, judgeMatch, matchGivenFile, summarizeUnresolved } from "../member/fileCheck.ts";
import { labelBuckets } from "../member/ownComparison.ts";
import { findEarlierMapping, type GivenFile, prepareRegistration, registerFile } from "../member/ownFile.ts";
import { describeSharedNames, readSharedNames } from "../member/sharedNames.ts";
import type { JointParts } from "../runs/parts.ts";
import { type JointRun, storedCaller, VALIDATION_RUN } from "../runs/runs.ts";
import { isOpen } from "./openSchema.ts";
import { explainFixedSchema, inheritReading, listModelInputs, matchValidatedFile } from "./validatedFile.ts";

type Purpose =
	| { readonly kind: "proposal"; readonly expected: Proposal; readonly job: JobRuntime }
	| { readonly kind: "correction"; readonly expected: Proposal }
	| { readonly kind: "delivery"; readonly targets: readonly string[] };

/** `data.match` for a job. @throws AlthingError as {@link nameFile}, except that a mismatch is not an error */
export async function matchForJob(parts: JointParts, job: string, given: MatchRequest): Promise<FileFit> {
	const { id, dataset = "" } = await parts.jobs.status({ job });
	const purpose = await findPurpose(parts, id, dataset);
	if (purpose.kind === "delivery") return matchDelivery(parts, dataset, given, purpose.targets);
	const { mismatches, mapping } = await matchForPurpose(parts, given, dataset, purpose);
	return { mismatches, mapping: mapping as JsonObject };
}

/**
 * If the file does not fit a proposal, its submitter is told so.
 * @throws AlthingError `job.takes_no_file`, `job.decided`, `data.*`, `budget.unit`
 */
export async function nameFile(
	parts: JointParts,
	{ job, review, ...request }: NameFileRequest,
	context: CallContext,
): Promise<NamedFileResult> {
	const { jobs, runs } = parts;
	const { id, name, dataset = "" } = await jobs.status({ job });
	const purpose = await findPurpose(parts, id, dataset);
	if (purpose.kind === "delivery" && review)
		throw misuse(
			"This training has no second approval, so leave out --review. To read the file's warnings before you approve, name it with `althing job file`.",
		);
	if (purpose.kind === "delivery")
		return {
			dataset,
			...(await deliverFile(parts, dataset, request, purpose.targets, context)),
		};

	const { acceptMapping, answers, strict, ...given } = request;
	const { expected } = purpose;
	const match = await matchForPurpose(parts, request, dataset, purpose);
	const verdict = judgeMatch(match, request, expected.targets);
	const isExact =
		purpose.kind === "proposal" && !isMeasuring(purpose.job.spec) && expected.trainedOn === undefined;
	const sharedNames =
		isExact && "mapping" in verdict
			? await readSharedNames(parts, given, expected.schema, verdict.mapping)
			: undefined;
	// An approval may have come while the file was read.
	await findPurpose(parts, id, dataset);
	const notified =
		purpose.kind === "proposal" && allowsFileNotices(purpose.job.spec) ? purpose.job : undefined;
	notified?.reportMisfit("misfit" in verdict ? verdict.misfit : undefined);
	if ("misfit" in verdict) throw addNotice(verdict.error, notified !== undefined);

	const { file, notices } = inheritReading(parts, given, expected, match.header);
	const checked = await prepareRegistration(parts, file, expected.schema, verdict.mapping, match.header);
	const changes = purpose.kind === "proposal" ? startRun(purpose.job, expected) : REVIEWED_AGAIN;
	const fitWarnings = summarizeUnresolved(verdict.unresolved);
	const caller = storedCaller(context.caller);
	await runs.put({
		...runs.get(dataset),
		dataset,
		name,
		caller,
		review,
		fitWarnings,
		sharedNames,
		...changes,
	} as JointRun);
	const sources = purpose.kind === "proposal" ? { sources: stampProposal(purpose.job, expected) } : {};
	const warnings = await registerFile(
		parts,
		{
			...checked,
			registration: { ...checked.registration, ...sources },
			modelInputs: listModelInputs(expected),
		},
		context,
	).catch((error: unknown) => explainFixedSchema(error, expected));
	if (purpose.kind === "correction") await labelBuckets(parts, dataset);
	return {
		dataset,
		warnings: [
			...describeUnresolved(verdict.unresolved),
			...describeSharedNames(sharedNames ?? []),
			...notices,
			...warnings,
		],
		mismatches: match.mismatches,
		mapping: verdict.mapping as JsonObject,
	};
}

/** Nobody has approved a corrected reading of the file, and the earlier comparison no longer applies. */
const REVIEWED_AGAIN = { review: true, warnings: [], bucketLabels: [] };

function startRun({ jobId, spec }: JobRuntime, { trainedOn }: Proposal): Partial<JointRun> {
	if (trainedOn !== undefined) return { measurement: jobId, ...VALIDATION_RUN };
	if (isMeasuring(spec)) return { measurement: jobId, measurementEpsilon: spec.query.privacy.epsilon };
	// A training without noise measures the columns itself.
	return { measurement: jobId, training: jobId, measurementEpsilon: 0, isMeasured: true, isExact: true };
}

function stampProposal({ spec, charter, proposal }: JobRuntime, { schema }: Proposal) {
	const member = organizationOf(charter, proposal.submitter);
	const kind = isMeasuring(spec) ? "measured" : "exact";
	// A private proposal leaves the bounds open unless they were declared.
	const declared = columnsOf(schema.features).filter(
		(one) => isMeasuring(spec) && "bounds" in one && !isOpen(one),
	);
	return stampFileSchema(
		schema,
		declared.map(({ name }) => name),
		{ kind, member },
	);
}

async function matchForPurpose(
	parts: JointParts,
	given: GivenFile & FitChoices,
	dataset: string,
	{ kind, expected }: Exclude<Purpose, { kind: "delivery" }>,
) {
	if (expected.trainedOn !== undefined) return matchValidatedFile(parts, given, expected);
	if (kind === "correction")
		return matchGivenFile(parts, given, expected, mappingOf(parts.datasets.require(dataset)));
	return matchGivenFile(parts, given, expected, undefined, await findEarlierMapping(parts, given));
}

function addNotice({ code, message, facts }: AlthingError, isNotified: boolean): AlthingError {
	const sent = isNotified ? "The proposer learns only that your file did not match" : "Nothing was sent";
	return new AlthingError(code, `${message} ${sent}, and no budget was spent.`, {
		...facts,
		isProposerNotified: isNotified,
	});
}

async function findPurpose(parts: JointParts, jobId: string, set: string): Promise<Purpose> {
	const { jobs, runs, datasets } = parts;
	const run = runs.get(set);
	const dataset = datasets.get(set);
	const job = await jobs.runtimeOf(jobId);
	const { state, decision } = await jobs.status({ job: jobId });
	const isWaiting = decision === "pending" && !isEnd(state);

	const isLaterTraining = isWaiting && (run?.training ?? jobId) !== jobId;
	if (
		run?.cover !== undefined &&
		dataset !== undefined &&
		dataset.deliveries === undefined &&
		!isLaterTraining
	) {
		await requireUnused(parts, set);
		const proposed = await findProposal(parts, set);
		const targets = proposed?.targets ?? [run.cover.label];
		return {
			kind: "correction",
			expected: { schema: dataset.description, targets, ranges: proposed?.ranges ?? [] },
		};
	}

	const expected = job && readProposal(job.spec);
	if (job !== undefined && expected !== undefined && isWaiting) {
		// The proposer chose the name, and must not get a dataset replaced.
		if (run === undefined ? datasets.latest(set) !== undefined : run.measurement !== jobId)
			throw new AlthingError(
				"data.exists",
				`This organization has used the name ${set} for another dataset. Ask the proposer to run \`althing job abort ${jobId}\`, and to propose the training again with a different --name.`,
			);
		return { kind: "proposal", expected, job };
	}

	const trained = job && traitsOf(job.spec).model && job.spec.data.description;
	if (dataset !== undefined && trained && (isWaiting || run?.isMeasured)) {
		await requireUnused(parts, set);
		return { kind: "delivery", targets: listLabelColumns(trained) };
	}
	if (expected !== undefined || (dataset !== undefined && trained))
		throw new AlthingError("job.decided", explainClosedJob({ id: jobId, state, decision }));
	throw new AlthingError(
		"job.takes_no_file",
		`The job uses the registered dataset ${set}, so you cannot name a file for it. Approve the job without --file. To register a file, use \`althing data add\`.`,
	);
}
