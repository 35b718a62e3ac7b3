/** The steps of `althing train --again` before its job. The dataset keeps its schema, so nothing is measured again. */
import { AlthingError } from "#crypto/error.ts";
import { splitEventKey } from "#src/data/derivation/survivalColumns.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { normalText } from "#src/data/features/text.ts";
import { mappingShapeFor } from "#src/data/mapping/check.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { readYaml } from "#src/yaml/read.ts";
import type { CallContext } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type { FileFit, MatchRequest } from "../../api/jobs/fileFit.ts";
import { isEnd } from "../../api/jobs/jobEnds.ts";
import type { TrainPlanRequest, TrainStartRequest } from "../../api/jobs/trainings.ts";
import { misuse } from "../../api/misuse.ts";
import type { JointParts } from "../runs/parts.ts";
import { chooseWaitFor } from "../runs/waitFor.ts";
import { type Delivered, deliverFile, deliverNewFiles, matchDelivery, requireUnused } from "./delivery.ts";

const DELIVERY_KEYS = {
	request: ["again", "file", "acceptMapping", "answers", "strict", "stepwise", "waitFor"],
	file: "path sheet stream accept mapping mappingName decimal dateFormat missingValues formats encoding layout".split(
		" ",
	),
};

/** @throws AlthingError `rpc.forbidden`, or `usage.invalid` for a key that the earlier training decides */
export function requireOnlyDelivery(request: TrainStartRequest, { caller: { role } }: CallContext): void {
	if (role !== "admin")
		throw new AlthingError(
			"rpc.forbidden",
			"Only an admin may repeat a training, because this makes the node read new files from its own file system. Train on the dataset instead.",
			{ role },
		);
	const findOther = (given: object, allowed: readonly string[]) =>
		Object.entries(given).find(([key, value]) => value !== undefined && !allowed.includes(key))?.[0];
	const other =
		findOther(request, DELIVERY_KEYS.request) ?? findOther(request.file ?? {}, DELIVERY_KEYS.file);
	if (other !== undefined)
		throw misuse(
			`\`again\` takes \`${other}\` from the earlier training, so it cannot be set. To use different options, train on that training's dataset with \`data\`.`,
		);
}

/**
 * Returns whom a repetition waits for: as it is asked to, as the earlier training was asked to, or by today's charter.
 * @throws AlthingError `usage.invalid`
 */
export function chooseRepeatedWaitFor(
	parts: JointParts,
	choices: TrainPlanRequest,
	{ waitFor }: TrainStartRequest,
): TrainPlanRequest["waitFor"] {
	if (choices.federation) return chooseWaitFor(parts, waitFor ?? choices.waitFor);
	if (waitFor !== undefined)
		throw misuse(`Training ${choices.name} involves only this organization, so leave out --wait-for.`);
	return undefined;
}

export function matchForRetraining(
	parts: JointParts,
	choices: TrainPlanRequest,
	request: MatchRequest,
): Promise<FileFit> {
	const { description } = parts.datasets.require(choices.data);
	return matchDelivery(parts, choices.data, request, listTargets(description, choices));
}

/**
 * Adds the request's file to the dataset, or else whatever is new in the dataset's own files.
 * @returns undefined if only other members have the dataset
 * @throws AlthingError `job.decided` while a job uses the dataset, `data.nothing_new`, and as {@link deliverFile}
 */
export async function prepareRetraining(
	parts: JointParts,
	choices: TrainPlanRequest,
	{ file, acceptMapping, answers, strict }: TrainStartRequest,
	context: CallContext,
): Promise<Delivered | undefined> {
	const { data, name } = choices;
	if (file === undefined && parts.datasets.get(data) === undefined) {
		await requireEnded(parts, choices);
		return undefined;
	}

	// A repeated command must not pay for a second job, nor replace the files that the first one reads.
	await requireUnused(parts, data);
	const { description } = parts.datasets.require(data);
	const targets = listTargets(description, choices);
	if (file === undefined) return deliverNewFiles(parts, data, { acceptMapping, answers }, targets, context);

	const { mapping: text, mappingName = "The mapping", person: _, ...given } = file;
	const read = (yaml: string) =>
		readYaml(yaml, mappingShapeFor(description), { file: mappingName, code: "data.bad_mapping" });
	const mapping = text === undefined ? undefined : (read(text).data as JsonObject);
	const delivered = await deliverFile(
		parts,
		data,
		{ ...given, mapping, acceptMapping, answers, strict },
		targets,
		context,
	);
	if (delivered.delivery !== undefined) return delivered;
	throw new AlthingError(
		"data.nothing_new",
		`Dataset ${data} already contains this file. To train on its current records, run \`althing train --again ${name}\` without a file.`,
		{ name: data },
	);
}

/** A repeated command must not make the other members pay for a second job. @throws AlthingError `job.decided` */
async function requireEnded({ jobs }: JointParts, { data, name }: TrainPlanRequest): Promise<void> {
	for (const job of jobs.using(data)) {
		const status = await jobs.status({ job });
		if (status.name === name && !isEnd(status.state))
			throw new AlthingError(
				"job.decided",
				`Training ${name} has not ended. Follow it with \`althing job watch ${job}\`, or stop it with \`althing job abort ${job}\`.`,
				{ job },
			);
	}
}

function listTargets({ features }: DatasetSchema, { label, time, event }: TrainPlanRequest): string[] {
	const isColumn = (name: string) => columnsOf(features).some((column) => column.name === name);
	const names = [label ?? time, time && splitEventKey(event!, isColumn).name];
	return names.flatMap((name) => (name ? normalText(name) : []));
}
