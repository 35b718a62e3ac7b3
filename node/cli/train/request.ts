/** Turns the flags of `althing train` into a request of `train.start`. */

import { basename, dirname, resolve } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { overriding } from "#src/data/formats/statedFormats.ts";
import type { JsonObject } from "../../api/common.ts";
import type { TrainStartRequest } from "../../api/jobs/trainings.ts";
import { readInput } from "../common/inputFile.ts";
import { IMAGE_TABLE } from "../data/imageListing.ts";
import { givenGrounds } from "../data/statement/completion.ts";
import { waitForKey } from "../jobs/waitForOption.ts";
import type { TrainOptions } from "./options.ts";
import type { Follower } from "./result/following.ts";

/** @throws AlthingError `usage.*`, `data.bad_address`, or the errors of a schema file */
export async function buildRequest(
	file: string | undefined,
	options: TrainOptions,
	out: Follower["out"],
): Promise<TrainStartRequest> {
	const { data, name, federation, label, time, event, model, hidden, format, rounds } = options;
	const { epsilon, delta, exact, leaveSitesOut, rowsPerPerson, sitesPerPerson, expectedRecords } = options;
	const request = {
		...{ data, name, federation, label, time, event, model, hidden, format, rounds },
		...{ epsilon, delta, exact, leaveSitesOut, rowsPerPerson, sitesPerPerson, expectedRecords },
		...waitForKey(options),
		horizons: options.horizons?.slice(),
		where: options.where?.slice(),
		derive: options.derive?.slice(),
		features: options.features?.slice(),
	};
	if (file === undefined) return request;

	// The parser of addresses loads the readers of credentials, which a plain path does not need.
	if (file.includes(":") && (await import("../../data/sources/address.ts")).isAddress(file))
		throw new AlthingError(
			"data.bad_address",
			"This command reads a local file or folder. Register a remote source with `althing data add`, and submit a job.",
		);
	return { ...request, file: await describeFile(resolve(file), options, out) };
}

/** @throws AlthingError `usage.*`, or the errors of a schema file */
async function describeFile(
	path: string,
	options: TrainOptions,
	out: Follower["out"],
): Promise<TrainStartRequest["file"]> {
	const { description, mapping, person, bounds, categories, ignore, embedded, sheet, headerLine, stream } =
		options;
	const schema =
		description === undefined
			? undefined
			: await (await import("../data/addDataset.ts")).namedSchema(description);
	return {
		path,
		// The table of a folder of images has the same name in every folder.
		name: basename(path) === IMAGE_TABLE ? dirname(path) : undefined,
		statement: givenGrounds(options),
		schema,
		schemaName: description,
		// Without a schema, the node refuses any mapping.
		mapping: schema === undefined ? mapping && "" : await readMappingText(path, options, schema, out),
		mappingName: mapping,
		person,
		bounds: bounds?.slice(),
		categories: categories?.slice(),
		ignore: ignore?.slice(),
		embedded: embedded?.slice(),
		sheet,
		headerLine,
		stream,
		accept: options.accept,
		...overriding({}, options),
	};
}

/** Returns the text of a mapping file, or of the mapping that a REDCap dictionary gives. */
async function readMappingText(
	path: string,
	options: TrainOptions,
	schema: string | JsonObject,
	out: Follower["out"],
) {
	const { mapping: file, description, sheet } = options;
	if ((file ?? description) === undefined) return undefined;
	const { isDictionary } = await import("../data/redcap.ts");
	if (!(await isDictionary(file ?? description))) return file && readInput(file);
	const { mappingParam } = await import("../data/mappingFile.ts");
	const warn = (warning: string) => out.note(`warning: ${warning}`);
	const { mapping } = await mappingParam(options, schema, { path, sheet, stated: options, warn });
	return mapping && JSON.stringify(mapping);
}
