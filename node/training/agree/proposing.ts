/** Proposes the measurement of the members' files, with the terms of the training that follows it. */

import { encodeCanonical, toHex } from "../../../crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { hashFields } from "../../../crypto/primitives/hash.ts";
import { randomBytes } from "../../../crypto/primitives/random.ts";
import { columnsOf } from "../../../src/data/features/featureColumns.ts";
import { normalText } from "../../../src/data/features/text.ts";
import type { DatasetSchema } from "../../../src/data/schema.ts";
import { isSameValue } from "../../../src/data/schemaDifferences.ts";
import { JOB_CAPABILITIES } from "../../../src/jobs/capabilities.ts";
import { DEFAULT_SAMPLED_ROWS } from "../../../src/jobs/keys/personLimits.ts";
import { formatOption } from "../../../src/shell.ts";
import { type Measuring, measuredColumnsOf } from "../../../src/techniques/queries/followedBy.ts";
import { multiplierOf } from "../../../src/techniques/queries/plan.ts";
import type { CallContext } from "../../api/call.ts";
import { isFinal } from "../../api/jobs/jobEnds.ts";
import type { JobStatus } from "../../api/jobs/jobStatus.ts";
import type { Proposed, ProposeRequest, TrainingChoices } from "../../api/jobs/jointTraining.ts";
import { schemaFrom } from "../../data/declarations.ts";
import { checkFile, registerFile } from "../joint/ownFile.ts";
import { planTraining } from "../train/jointJob.ts";
import { isOpen, jobNameFor } from "./openSchema.ts";
import type { JointParts } from "./parts.ts";
import { type JointRun, storedCaller } from "./runs.ts";

/** Gaussian releases compose about by their squares, so this share costs the training a twentieth of its epsilon. */
const MEASUREMENT_SHARE = { epsilon: 0.3, delta: 0.1 };
/** The records per standard error of a count from which the range of a number is reliably found. */
const UNITS_PER_SIGMA = 20;

type Made = Pick<Proposed, "dataset" | "earlier" | "notices">;

/**
 * Spends nothing. After a refusal, the file is not registered.
 * @throws AlthingError `data.*`, `job.*`, `policy.*`, `budget.*`, `train.too_few_records`, `federation.not_member`
 */
export async function propose(
	parts: JointParts,
	request: ProposeRequest,
	context: CallContext,
): Promise<Made> {
	const { runs, jobs } = parts;
	const { schema, name: givenName, waitFor, ...rest } = request;
	const { label, epsilon, delta, model, hidden, rounds, format, rowsPerPerson, sitesPerPerson, ...file } =
		rest;
	const given = {
		label: normalText(label),
		epsilon,
		delta,
		model,
		hidden,
		rounds,
		format,
		rowsPerPerson,
		sitesPerPerson,
	};
	const choices: TrainingChoices = JSON.parse(JSON.stringify(given));
	const open = schemaFrom(schema);
	const openSchema = toHex(hashFields("althing/open-schema/1", encodeCanonical(open as never)));
	const earlier = await earlierRun(parts, file.path, { choices, openSchema });
	if (earlier !== undefined) return { ...earlier, notices: [] };

	const name = givenName ?? jobNameFor(choices.label);
	// The name must be free at every member, and this node does not know theirs.
	const isFree = givenName !== undefined && parts.datasets.latest(givenName) === undefined;
	const dataset = isFree ? name : `${name.slice(0, 56)}-${toHex(randomBytes(3))}`;
	const description = { ...open, name: dataset };
	const rules = parts.rules();
	const waits = waitFor ?? rules?.jobDefaults?.waitFor ?? "all";
	const job = measuringJob(name, description, choices, rules?.privacyFloor.minimumSitesPerPerson);
	const spec = JSON.parse(JSON.stringify({ ...job, waitFor: waits }));

	const checked = await checkFile(parts, file, description, choices.label);
	const caller = storedCaller(context.caller);
	await runs.put({
		dataset,
		name,
		measurementEpsilon: job.query.privacy.epsilon,
		caller,
		proposal: { choices, openSchema },
	});
	try {
		const warnings = await registerFile(parts, checked, context);
		const units = await checkMeasurement(parts, spec, context);
		requireFindableLabel(job, units);
		await planTraining(parts, { measurement: job, choices, units }, context.caller);

		const { id, notices = [] } = (await jobs.submit({ spec }, context)) as { id: string; notices?: string[] };
		await runs.update(dataset, { measurement: id });
		return { dataset, notices: [...warnings, ...notices] };
	} catch (error) {
		if (runs.get(dataset)?.measurement === undefined) await abandon(parts, dataset, context);
		throw error;
	}
}

/** Removes a run and its dataset. The records keep their budget. */
export async function abandon(
	{ runs, datasets }: JointParts,
	name: string,
	context: CallContext,
): Promise<void> {
	if (datasets.get(name) !== undefined) await datasets.remove({ name }, context);
	await runs.forget(name);
}

/** Returns undefined for a job that this node has forgotten, as it does with old proposals that never started. */
export function statusIfKnown({ jobs }: JointParts, job: string): Promise<JobStatus | undefined> {
	return jobs
		.status({ job })
		.catch((error) => (hasCode(error, "job.not_found") ? undefined : Promise.reject(error)));
}

/** @throws AlthingError `usage.invalid` */
export function measuringJob(
	name: string,
	description: DatasetSchema,
	choices: TrainingChoices,
	leastSites = 1,
) {
	const {
		label,
		epsilon,
		delta,
		rowsPerPerson = DEFAULT_SAMPLED_ROWS,
		sitesPerPerson = leastSites,
	} = choices;
	const hasPersons = description.person !== undefined;
	if (!hasPersons && (choices.rowsPerPerson ?? choices.sitesPerPerson) !== undefined)
		throw new AlthingError("usage.invalid", "--rows-per-person and --sites-per-person need --person.");

	const privacy = {
		epsilon: Number((MEASUREMENT_SHARE.epsilon * epsilon).toPrecision(3)),
		delta: Number((MEASUREMENT_SHARE.delta * delta).toPrecision(3)),
		...(hasPersons && { unit: "person" as const, rowsPerPerson: 1, sitesPerPerson }),
	};
	return {
		name,
		technique: "query",
		data: { set: description.name, description },
		query: { kind: "columns" as const, columns: measuredColumnsOf(description), where: [], privacy },
		followedBy: { label, epsilon, delta, ...(hasPersons && { rowsPerPerson }) },
	};
}

/** @returns the number of units at all members, if each has as many as this organization's public size */
async function checkMeasurement({ jobs }: JointParts, spec: object, context: CallContext): Promise<number> {
	const { problems, cost } = await jobs.check({ file: JSON.stringify(spec) }, context);
	const [problem] = problems;
	if (problem === undefined) return cost!.participants * cost!.declaredSize!;

	const message = problem.message.replace(
		JOB_CAPABILITIES.waiting.avoid,
		"name the other members with --wait-for",
	);
	throw new AlthingError(problem.code, `The proposal would be refused: ${message.replace(/\.$/, "")}.`);
}

function requireFindableLabel(
	{ data, query, followedBy }: Pick<Measuring, "data" | "query" | "followedBy">,
	units: number,
) {
	const label = columnsOf(data.description.features).find(({ name }) => name === followedBy.label)!;
	const sigma = multiplierOf(query) * Math.sqrt(query.columns.length) * (query.privacy.sitesPerPerson ?? 1);
	if (!isOpen(label) || units >= UNITS_PER_SIGMA * sigma) return;
	throw new AlthingError(
		"train.too_few_records",
		`The members probably have too few records to find the range of label "${label.name}" at this epsilon. State it with ${formatOption("--bounds", `${label.name}=MIN,MAX`)}. Loose bounds will do.`,
		{ column: label.name },
	);
}

/** Finds the newest run on the same unchanged file that a repeated command must not pay for again. */
async function earlierRun(
	parts: JointParts,
	path: string,
	{ choices, openSchema }: NonNullable<JointRun["proposal"]>,
): Promise<Omit<Made, "notices"> | undefined> {
	const { runs, datasets } = parts;
	const alike = runs
		.all()
		.flatMap((run) => {
			const dataset = datasets.get(run.dataset);
			const isAlike = dataset?.path === path && run.proposal?.openSchema === openSchema;
			return isAlike && run.measurement !== undefined ? { run, dataset } : [];
		})
		.sort((a, b) => b.dataset.addedAt.localeCompare(a.dataset.addedAt));

	for (const { run, dataset } of alike) {
		const isUnchanged = await datasets.requireUnchanged(dataset).then(
			() => true,
			(error) => (hasCode(error, "data.changed") ? false : Promise.reject(error)),
		);
		if (!isUnchanged) continue;

		const { state = "aborted" } = (await statusIfKnown(parts, run.training ?? run.measurement!)) ?? {};
		const isAlive = run.problem === undefined && (state === "completed" || !isFinal(state));
		if (isAlive && isSameValue(run.proposal?.choices, choices))
			return { dataset: dataset.name, earlier: "same" };
		if (run.isMeasured) return { dataset: dataset.name, earlier: "measured" };
	}
	return undefined;
}
