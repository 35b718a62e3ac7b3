/** Publishes a proposal: registers the members' dataset here, and submits the job that measures their files. */

import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { caseless } from "#src/data/features/text.ts";
import { overriding } from "#src/data/formats/statedFormats.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { formatOption } from "#src/shell.ts";
import type { Measuring } from "#src/techniques/queries/followedBy.ts";
import { multiplierOf } from "#src/techniques/queries/plan.ts";
import type { CallContext } from "../../api/call.ts";
import { registerFile } from "../member/ownFile.ts";
import { describeSharedNames, readSharedNames } from "../member/sharedNames.ts";
import { digestJointOptions } from "../read/reuse.ts";
import type { Publication } from "../run.ts";
import type { JointParts } from "../runs/parts.ts";
import { type JointRun, storedCaller } from "../runs/runs.ts";
import { chooseWaitFor } from "../runs/waitFor.ts";
import { planTraining } from "../train/trainingJob.ts";
import { buildMeasuringJob, describeTraining } from "./agreedTraining.ts";
import { buildChoices, requireProposable } from "./allowed.ts";
import { isOpen } from "./openSchema.ts";

/** The records per standard error of a count from which the range of a number is reliably found. */
const UNITS_PER_SIGMA = 20;

export type NamedPublication = Publication & { readonly jobName: string };

/**
 * Stores the run, and returns its dataset with notices for the operator. A training without noise is left for the step
 * "train" to submit. Spends nothing. After a refusal, the dataset is not registered.
 * @throws AlthingError `data.*`, `job.*`, `policy.*`, `budget.*`, `train.too_few_records`, `federation.not_member`
 */
export async function publish(
	parts: JointParts,
	publication: NamedPublication,
	context: CallContext,
): Promise<{ dataset: string; notices: string[] }> {
	const { runs } = parts;
	const { request, ranges, measurements, jobName: name } = publication;
	const choices = buildChoices(request);
	const dataset = chooseDatasetName(parts, name, request.name !== undefined);
	const schema = { ...publication.schema, name: dataset };

	const proposal = {
		choices,
		columnFlags: digestJointOptions(request),
		measurements: measurements.map(({ epsilon, delta, noiseMultiplier }) => ({
			epsilon,
			delta,
			noiseMultiplier,
		})),
		ranges: [...ranges],
		waitFor: chooseWaitFor(parts, request.waitFor),
		...(request.waitFor !== undefined && { isWaitForChosen: true as const }),
	};
	const leastSites = parts.rules()?.privacyFloor.minimumSitesPerPerson;
	const job = request.exact ? undefined : buildMeasuringJob(name, schema, proposal, leastSites);
	const kind = job
		? { measurementEpsilon: job.query.privacy.epsilon }
		: { measurementEpsilon: 0, isExact: true, isMeasured: true };
	const { path, sheet } = request.file;
	const file = { ...overriding({}, request.file), path, sheet };
	const sharedNames = job ? undefined : await readSharedNames(parts, file, schema);
	const run = { dataset, name, caller: storedCaller(context.caller), proposal, sharedNames, ...kind };
	await runs.put(run);
	try {
		await registerOwnFile(parts, { ...publication, schema }, context);
		const notices = job
			? await submitMeasurement(parts, run, job, context)
			: describeSharedNames(sharedNames!);
		return { dataset, notices };
	} catch (error) {
		if (runs.get(dataset)?.measurement === undefined) await abandon(parts, dataset, context);
		throw error;
	}
}

/** Makes the name of a job from a label, such as `length-of-stay`. */
export function deriveJobName(label: string): string {
	const words =
		caseless(label)
			.normalize("NFD")
			.replace(/\p{M}/gu, "")
			.match(/[a-z0-9]+/g) ?? [];
	const name = words.join("-").slice(0, 40).replace(/-$/, "");
	if (name === "") return "training";
	// Commands would read a name of hexadecimal digits as an ID.
	return /^[0-9a-f]{4,}$|^[0-9a-f]{12}/.test(name) ? `predict-${name}` : name;
}

/** The name must be free at every member, and this node does not know theirs. */
function chooseDatasetName({ datasets, ledger }: JointParts, name: string, isGiven: boolean): string {
	// A file that is added under the name of missed jobs would take their spending.
	const isFree =
		datasets.latest(name) === undefined && !ledger.unattributed.some(({ mark }) => mark === name);
	return isGiven && isFree ? name : `${name.slice(0, 56)}-${toHex(randomBytes(3))}`;
}

/** The schema was made from this file, so the file is not compared with it as another member's is. */
async function registerOwnFile(
	parts: JointParts,
	{ request, schema, sources }: Publication,
	context: CallContext,
): Promise<void> {
	const { path, sheet, stream, statement } = request.file;
	const stated = overriding({}, request.file);
	const used = listColumnNames(schema);
	const header = await parts.run("header", {
		path,
		sheet,
		stated,
		labelsFor: { schema },
		given: { columns: used },
	});
	const ignore = [...new Set(header)].filter((name) => !used.includes(name));

	const file = {
		...stated,
		path,
		sheet,
		stream,
		statement,
		...(request.file.person === false && { person: false as const }),
		...(ignore.length > 0 && { mapping: { ignore } }),
	};
	const accept = request.file.accept || ("values" as const);
	const registration = { ...file, name: schema.name, description: schema, sources, accept };
	await registerFile(parts, { registration, header }, context);
}

function listColumnNames({ features, person }: DatasetSchema): string[] {
	return [...columnsOf(features).map(({ name }) => name), ...(person === undefined ? [] : [person])];
}

/** Submits the measurement only if the training after it would be accepted too. @returns the submission's notices */
async function submitMeasurement(
	parts: JointParts,
	{ dataset, proposal }: JointRun,
	job: ReturnType<typeof buildMeasuringJob>,
	context: CallContext,
): Promise<string[]> {
	const { runs, jobs } = parts;
	const spec = JSON.parse(JSON.stringify({ ...job, waitFor: proposal!.waitFor }));
	const { problems, cost } = await jobs.check({ file: JSON.stringify(spec) }, context);
	requireProposable(problems);

	// Until the members have counted their records, each is taken to have as many as this organization.
	const units = cost!.participants * cost!.declaredSize!;
	requireFindableLabel(job, units);
	const training = describeTraining(job, proposal!, { schema: job.data.description, units });
	await planTraining((open, wishes) => jobs.planTraining(open, wishes, context.caller), training);

	const { id, notices = [] } = (await jobs.submit({ spec }, context)) as { id: string; notices?: string[] };
	await runs.update(dataset, { measurement: id });
	return notices;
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
		`The members probably have too few records to find the range of label "${label.name}" at this epsilon. State it with ${formatOption("--bounds", `${label.name}=MIN,MAX`)}. The bounds do not need to be tight.`,
		{ column: label.name },
	);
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
