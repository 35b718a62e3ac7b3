/**
 * Brings a new export into a dataset, whichever form it has: a file of new records, an earlier file that has grown, or a
 * full export that repeats earlier records. Files that hold earlier records replace those deliveries, and keep their budget.
 */
import { isDeepStrictEqual } from "node:util";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { statesOrder } from "#src/data/columnOrder.ts";
import { labelName } from "#src/data/derivation/effectiveSchema.ts";
import { overriding } from "#src/data/formats/statedFormats.ts";
import { withFileNames } from "#src/data/mapping/fileFormats.ts";
import { type Proposal, readProposal } from "#src/techniques/queries/proposal.ts";
import type { CallContext } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type { Extended } from "../../api/data/deliveries.ts";
import type { FileFit, FitChoices } from "../../api/jobs/fileFit.ts";
import { isEnd } from "../../api/jobs/jobEnds.ts";
import type { NamedFileResult } from "../../api/jobs/jointTraining.ts";
import type { GuardedExtension } from "../../data/deliveries/extension.ts";
import { deliveriesIn, joined } from "../../data/deliveries/joined.ts";
import { accountsOfAll, type Delivery, type DeliveryRange } from "../../data/delivery.ts";
import type { RegisteredDataset } from "../../data/registered.ts";
import type { Confirmation } from "../../data/report.ts";
import { isFolder } from "../../data/sources/folders/listing.ts";
import { textFormatsOf } from "../../data/sources/location.ts";
import type { HeldCategory } from "../match/unlistedCategories.ts";
import { explainClosedJob } from "../member/closedJob.ts";
import {
	describeUnresolved,
	type FileMatch,
	judgeMatch,
	matchGivenFile,
	summarizeUnresolved,
} from "../member/fileCheck.ts";
import { buildNamedFile, type GivenFile } from "../member/ownFile.ts";
import { describeSharedNames, keepCurrentNames, readSharedNames } from "../member/sharedNames.ts";
import { hasChangedFiles, type JointParts } from "../runs/parts.ts";

export type Delivered = Omit<NamedFileResult, "dataset">;

/** Returns the proposal from which a dataset was made, if this node still knows it. */
export async function findProposal({ runs, jobs }: JointParts, name: string): Promise<Proposal | undefined> {
	const measurement = runs.get(name)?.measurement;
	const job = measurement === undefined ? undefined : await jobs.runtimeOf(measurement);
	return job && readProposal(job.spec);
}

/** `data.match` for a new delivery. */
export async function matchDelivery(
	parts: JointParts,
	name: string,
	given: GivenFile & FitChoices,
	targets: readonly string[],
): Promise<FileFit> {
	const dataset = parts.datasets.require(name);
	const match = await compareDelivery(parts, dataset, given, targets);
	const mapping = match?.mapping ?? given.mapping ?? deliveriesIn(dataset).at(-1)!.location.mapping ?? {};
	return { mismatches: match?.mismatches ?? [], mapping: mapping as JsonObject };
}

/** Returns undefined if the files are not one table with named columns. The delivery's own report then applies alone. */
export async function compareDelivery(
	parts: JointParts,
	dataset: RegisteredDataset,
	given: GivenFile & FitChoices,
	targets: readonly string[],
): Promise<FileMatch | undefined> {
	const { name, description: schema } = dataset;
	const deliveries = deliveriesIn(dataset);
	const previous = findHolder(deliveries, given) ?? deliveries.at(-1)!;
	const { location } = previous;
	const isHeaderless = statesOrder(schema) || textFormatsOf(location).some(({ header }) => header === "none");
	if (!("columns" in schema.features) || isHeaderless || (await isFolder(given.path))) return undefined;

	const stated = overriding(dataset.stated ?? {}, previous.stated ?? {});
	const { mapping } = location;
	const isReadable =
		location.kind !== "folder" &&
		location.path !== given.path &&
		!(await hasChanged(parts, dataset, previous));
	const file = buildNamedFile(
		{ ...stated, path: location.path, sheet: findSheet(previous) },
		schema,
		mapping,
	);
	const ranges = isReadable
		? await parts.run("ranges", { file, schema, mapping })
		: ((await findProposal(parts, name))?.ranges ?? []);
	const label = labelName(schema);
	const expected = {
		schema,
		ranges,
		targets: [...new Set([...targets, ...(label === undefined ? [] : [label])])],
	};
	const { missingValues, formats } = overriding(stated, given);
	return matchGivenFile(parts, { ...given, missingValues, formats }, expected, mapping);
}

/**
 * Adds a file to a dataset, through the mapping of its latest delivery and what the operator has accepted.
 * @returns without `delivery` if the dataset has these records already
 * @throws AlthingError `data.*`
 */
export async function deliverFile(
	parts: JointParts,
	name: string,
	given: GivenFile & FitChoices,
	targets: readonly string[],
	context: CallContext,
): Promise<Delivered> {
	const dataset = parts.datasets.require(name);
	const match = await compareDelivery(parts, dataset, given, targets);
	// Deliveries in two units would spoil the dataset, so only the operator's own mapping can overrule a suggestion.
	const strict = given.strict || given.mapping === undefined;
	const verdict = match && judgeMatch(match, { ...given, strict }, targets);
	if (verdict && "error" in verdict) throw verdict.error;

	const { path, sheet, stream, accept, decimal, dateFormat, missingValues, formats, encoding, layout } =
		given;
	const mapping = (verdict?.mapping ?? given.mapping) as JsonObject | undefined;
	const stated = { decimal, dateFormat, missingValues, formats, encoding, layout };
	const extension = { name, path, sheet, stream, accept, ...stated, mapping, isAutomatic: true };
	const run = parts.runs.get(name);
	const file = { ...given, ...overriding(dataset.stated ?? {}, given) };
	const names =
		run?.isExact && verdict ? await readSharedNames(parts, file, dataset.description, verdict.mapping) : [];
	const extended = await placeFile(parts, dataset, extension, context);
	await parts.datasets.state(name, given, context);
	// The stored warnings are about the first file, which has now been compared again.
	if (verdict && findHolder(deliveriesIn(dataset), given)?.first === 1)
		await parts.runs.update(name, { fitWarnings: summarizeUnresolved(verdict.unresolved) });
	const shared = run?.isExact ? await storeSharedNames(parts, name, given, names) : [];
	return {
		warnings: [
			...describeUnresolved(verdict?.unresolved ?? []),
			...describeSharedNames(shared),
			...(extended?.warnings ?? []),
		],
		...(match && { mismatches: match.mismatches, mapping }),
		...(extended && { delivery: summarize(extended, dataset) }),
	};
}

/** Stores a file's names with its delivery, and returns them. Returns none if the file has not become a delivery. */
async function storeSharedNames(
	{ datasets, runs }: JointParts,
	name: string,
	given: GivenFile,
	names: readonly HeldCategory[],
): Promise<readonly HeldCategory[]> {
	const dataset = datasets.require(name);
	const serial = findHolder(deliveriesIn(dataset), given)?.serial;
	if (serial === undefined) return [];

	const others = keepCurrentNames(runs.get(name)?.sharedNames ?? [], dataset).filter(
		(one) => (one.serial ?? 0) !== serial,
	);
	await runs.update(name, { sharedNames: [...others, ...names.map((one) => ({ ...one, serial }))] });
	return names;
}

/** Adds the new files of a dataset's folder, or reads its one changed file again. */
export async function deliverNewFiles(
	parts: JointParts,
	name: string,
	choices: FitChoices,
	targets: readonly string[],
	context: CallContext,
): Promise<Delivered> {
	const { datasets } = parts;
	const dataset = datasets.require(name);
	const path = await findGrownFile(parts, dataset);
	if (path !== undefined) return deliverFile(parts, name, { ...choices, path }, targets, context);

	const hasFolder = listDeliveries(dataset).some(({ location }) => location.kind === "folder");
	// Without a file, a training does not take `--accept`.
	const remedy = `run \`althing data extend ${name} --accept\`, and then train again`;
	const automatic: GuardedExtension & Confirmation = { name, isAutomatic: true, remedy };
	const extended = hasFolder ? await datasets.extend(automatic, context).catch(ignoreNothingNew) : undefined;
	return { warnings: extended?.warnings ?? [], ...(extended && { delivery: summarize(extended, dataset) }) };
}

/** Returns the path of a dataset's only file that has changed since it was read. */
export async function findGrownFile(
	parts: JointParts,
	dataset: RegisteredDataset,
): Promise<string | undefined> {
	const [changed, ...others] = await listChanged(parts, dataset);
	return changed?.location.kind === "folder" || others.length > 0 ? undefined : changed?.location.path;
}

/** @throws AlthingError `job.decided` while an accepted job may still read the dataset */
export async function requireUnused({ jobs }: JointParts, dataset: string): Promise<void> {
	for (const job of jobs.using(dataset)) {
		const { state, decision } = await jobs.status({ job });
		if (decision === "accepted" && !isEnd(state))
			throw new AlthingError("job.decided", explainClosedJob({ id: job, state, decision }), { job });
	}
}

async function placeFile(
	parts: JointParts,
	dataset: RegisteredDataset,
	extension: GuardedExtension & GivenFile,
	context: CallContext,
): Promise<Extended | undefined> {
	const deliveries = deliveriesIn(dataset);
	const holder = findHolder(deliveries, extension);
	const changed = await listChanged(parts, dataset);
	const isUnchanged = holder !== undefined && !changed.some(({ first }) => first === holder.first);
	if (isUnchanged && isReadAs(extension, holder, dataset)) return undefined;

	const extend = (replace?: DeliveryRange) => parts.datasets.extend({ ...extension, replace }, context);
	// An export that repeats one delivery is expected to repeat all later ones too.
	const extendFrom = (first: number, refusal: unknown) =>
		extend({ first, last: deliveries.at(-1)!.last }).catch((error: unknown) => {
			throw hasCode(error, "data.lacks_records") ? refusal : error;
		});
	try {
		return await extend(holder && { first: holder.first, last: holder.last });
	} catch (error) {
		if (hasCode(error, "data.changed") && changed.length > 0) return extendFrom(changed[0]!.first, error);
		const repeated =
			hasCode(error, "data.known_records") && error instanceof AlthingError && error.facts.first;
		if (typeof repeated !== "number") return ignoreNothingNew(error);
		return extendFrom(Math.min(repeated, holder?.first ?? repeated), error);
	}
}

/** Whether a delivery is read with every option that is given now. */
function isReadAs(given: GuardedExtension, holder: Delivery, dataset: RegisteredDataset): boolean {
	const { location, stated = (holder.serial === 0 && dataset.stated) || {} } = holder;
	const wanted = overriding({}, withFileNames(given, location.mapping));
	return (
		isDeepStrictEqual(given.mapping ?? {}, location.mapping ?? {}) &&
		(Object.keys(wanted).length === 0 || isDeepStrictEqual(wanted, overriding({}, stated))) &&
		(!given.stream || dataset.streamed !== undefined)
	);
}

function ignoreNothingNew(error: unknown): undefined {
	if (!hasCode(error, "data.nothing_new")) throw error;
}

/** An account that is not new may still be this delivery's alone, if another dataset got the same records first. */
function summarize(
	{ change, delivery, newAccount, rows }: Extended,
	before: RegisteredDataset,
): NonNullable<Delivered["delivery"]> {
	const earlier = accountsOfAll(deliveriesIn(before));
	const sharesEarlierBudget = delivery.accounts.some((account) => earlier.includes(account));
	return { change, first: delivery.first, last: delivery.last, newAccount, sharesEarlierBudget, rows };
}

/** Returns the delivery that consists of a file. */
function findHolder(deliveries: readonly Delivery[], { path, sheet }: GivenFile): Delivery | undefined {
	return deliveries.findLast(
		(one) =>
			one.location.kind !== "folder" &&
			one.location.path === path &&
			(sheet ?? findSheet(one)) === findSheet(one),
	);
}

function findSheet({ location }: Delivery): string | undefined {
	return location.kind === "csv" ? location.format?.sheet?.name : undefined;
}

/** Returns an empty list for a database table or a remote file, which cannot be extended. */
export function listDeliveries(dataset: RegisteredDataset): readonly Delivery[] {
	try {
		return deliveriesIn(dataset);
	} catch (error) {
		if (hasCode(error, "data.cannot_extend")) return [];
		throw error;
	}
}

async function listChanged(parts: JointParts, dataset: RegisteredDataset): Promise<Delivery[]> {
	const changed: Delivery[] = [];
	for (const delivery of listDeliveries(dataset))
		if (await hasChanged(parts, dataset, delivery)) changed.push(delivery);
	return changed;
}

function hasChanged(parts: JointParts, dataset: RegisteredDataset, delivery: Delivery): Promise<boolean> {
	return hasChangedFiles(parts, dataset.deliveries ? joined(dataset, [delivery]) : dataset);
}
