/** `althing train FILE`: has the node train a model on one local file (central DP), and reports its privacy cost. */

import { basename, dirname, resolve } from "node:path";
import { AlthingError, hasCode } from "../../../crypto/error.ts";
import { overriding } from "../../../src/data/formats/statedFormats.ts";
import type { JsonObject } from "../../api/common.ts";
import type { TrainStartRequest } from "../../api/jobs/trainings.ts";
import { isAddress } from "../../data/sources/address.ts";
import type { RpcClient } from "../../rpc/client.ts";
import type { Undeclared } from "../../training/read/smallTable.ts";
import { nothingSpent, withCost } from "../../training/spending.ts";
import { readInput } from "../common/inputFile.ts";
import { isInteractive } from "../common/prompt.ts";
import type { Session } from "../common/session.ts";
import { namedSchema } from "../data/addDataset.ts";
import { IMAGE_TABLE } from "../data/imageListing.ts";
import { isDictionary } from "../data/redcap.ts";
import { givenGrounds } from "../data/statement/completion.ts";
import { qualityWarnings } from "./baseline.ts";
import { askDeclarations, withTemplate } from "./declaring.ts";
import { startedOnFile } from "./fileSteps.ts";
import { type TrainOptions, wantedOf } from "./options.ts";
import { type Follower, followJob } from "./result/following.ts";
import { exportTrainedModel, plannedFacts, schemaOfPlan, type Trained } from "./result/trainedModel.ts";

/** @throws AlthingError `train.*`, `data.*` and the node's refusals. Each reports the budget spent so far. */
export async function train(
	{ out }: Pick<Session, "out">,
	client: RpcClient,
	file: string,
	options: TrainOptions,
): Promise<Trained> {
	if (isAddress(file))
		throw new AlthingError(
			"data.bad_address",
			"This command reads a local file or folder. Register a remote source with `althing data add`, and submit a job.",
		);
	const follower = { client, out, spent: nothingSpent() };
	try {
		const { job, dataset, plan, epsilonBefore, cohortSize } = await declaring(
			follower,
			resolve(file),
			options,
		);
		await followJob(follower, job, { dataset, epsilon: epsilonBefore });

		const model = await exportTrainedModel(client, { job, dataset }, options);
		const warnings = [...plan.warnings, ...(await qualityWarnings(client, model, schemaOfPlan(plan)))];
		return { ...model, ...plannedFacts(plan, cohortSize), epsilon: follower.spent, warnings };
	} catch (error) {
		throw withCost(error, follower.spent, options.epsilon);
	}
}

/** Starts the training. If columns need declarations, it asks for them on a terminal, and otherwise writes a template. */
async function declaring(follower: Follower, path: string, asked: TrainOptions) {
	for (let options = asked; ; )
		try {
			return await startedOnFile(follower, await requestOf(path, options, follower.out), options);
		} catch (error) {
			if (!hasCode(error, "train.too_few_records")) throw error;
			const undeclared = error.facts as Undeclared;
			if (follower.spent.description > 0 || !isInteractive(follower.out))
				throw await withTemplate(undeclared, options.output);

			const { bounds, categories, ignore } = await askDeclarations(undeclared);
			options = {
				...options,
				bounds: [...(options.bounds ?? []), ...bounds],
				categories: [...(options.categories ?? []), ...categories],
				ignore: [...(options.ignore ?? []), ...ignore],
			};
		}
}

/** Returns the text of a mapping file, or of the mapping that a REDCap dictionary gives. */
async function mappingText(
	path: string,
	options: TrainOptions,
	schema: string | JsonObject,
	out: Follower["out"],
) {
	const { mapping: file, description, sheet } = options;
	if (!(await isDictionary(file ?? description))) return file && readInput(file);
	const { mappingParam } = await import("../data/mappingFile.ts");
	const warn = (warning: string) => out.note(`warning: ${warning}`);
	const { mapping } = await mappingParam(options, schema, { path, sheet, stated: options, warn });
	return mapping && JSON.stringify(mapping);
}

/** @throws AlthingError `usage.*`, or the errors of a schema file */
async function requestOf(
	path: string,
	options: TrainOptions,
	out: Follower["out"],
): Promise<TrainStartRequest> {
	const { description, mapping, person, bounds, categories, ignore, embedded, sheet, headerLine, stream } =
		options;
	const schema = description === undefined ? undefined : await namedSchema(description);
	const file = {
		path,
		// The table of a folder of images has the same name in every folder.
		name: basename(path) === IMAGE_TABLE ? dirname(path) : undefined,
		statement: givenGrounds(options),
		schema,
		schemaName: description,
		// Without a schema, the node refuses any mapping.
		mapping: schema === undefined ? mapping && "" : await mappingText(path, options, schema, out),
		mappingName: mapping,
		person,
		bounds: bounds?.slice(),
		categories: categories?.slice(),
		ignore: ignore?.slice(),
		embedded: embedded?.slice(),
		sheet,
		headerLine,
		stream,
		...overriding({}, options),
	};
	return { ...wantedOf(options), file };
}
