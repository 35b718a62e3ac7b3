/** The step "propose": gives the file a schema and registers it, unless an earlier registration is reused. */
import { hasCode } from "#crypto/error.ts";
import { overriding } from "#src/data/formats/statedFormats.ts";
import { datasetSchemaShape } from "#src/data/schema.ts";
import { leavesRoomForJob } from "../../data/measuring/schemaMeasurements.ts";
import { addDataset } from "../../rpc/addDataset.ts";
import { omittedLabelWarnings, trainedSchema } from "../cohort.ts";
import { isPrivate } from "../options.ts";
import { listSchemaLosses } from "../read/describedLosses.ts";
import { showFormat } from "../read/fileFormat.ts";
import type { ReadFile } from "../read/readFile.ts";
import type { Registration } from "../read/registrations.ts";
import type { Described, Opened } from "../read/reuse.ts";
import type { Prepared, Run } from "../run.ts";
import { planShares } from "../shares.ts";
import { checkEarly, isBySize } from "../train/earlyCheck.ts";
import { confirmRows } from "../warnings.ts";
import { addMeasured } from "./measuredDataset.ts";

/**
 * Returns the dataset to train on, or to propose to the members. The purpose and the legal basis are logged before the first
 * use of its records.
 * @throws AlthingError `train.*`, `data.*` and the node's refusals
 */
export async function propose(run: Run, file: ReadFile): Promise<Prepared> {
	const { dataset } = file;
	const { statement } = run.request.file;
	async function stateGrounds(): Promise<void> {
		if (statement !== undefined) await run.client.call("processing.state", { dataset, statement });
		if (file.kind !== "registered") await run.show({ kind: "grounds", dataset });
	}

	if (file.kind === "counted") return addMeasured(run, file, stateGrounds);
	const prepared =
		file.kind === "registered"
			? await prepareRegistered(run, file.registration, file.opened)
			: await addDescribed(run, dataset, {
					description: file.description,
					...(file.mapping && { mapping: file.mapping }),
				});
	await stateGrounds();
	return prepared;
}

/** Registers the file with a given schema, and streams it if the job does not fit in memory otherwise. */
async function addDescribed(run: Run, name: string, described: Described): Promise<Prepared> {
	const { client, path, options } = run;
	const add = async (stream: boolean): Promise<Prepared> => {
		const added = await addDataset(client, {
			name,
			path,
			...described,
			stream,
			accept: options.accept || "values",
			...overriding({}, options),
			...(options.sheet === undefined ? {} : { sheet: options.sheet }),
		});
		run.warnings.push(...(added.warnings ?? []), ...listSchemaLosses(added));
		await showFormat(run, added.fileFormats);
		await confirmRows(run, added);
		const opened = await client.call("train.open", { dataset: name, delta: options.delta });
		return prepareRegistered(run, { detail: added, schema: datasetSchemaShape.parse(added.records) }, opened);
	};
	if (options.stream) return add(true);
	return add(false).catch(async (refusal: unknown) => {
		if (!hasCode(refusal, "policy.memory")) throw refusal;
		await client.call("data.remove", { name });
		return add(true).catch((error: unknown) => {
			throw isBySize(error) ? refusal : error;
		});
	});
}

/** Applies the flags to a registered dataset, and has the node check the queries and the job. */
async function prepareRegistered(
	run: Run,
	{ detail, schema: registered }: Registration,
	{ filter, measurements, ...size }: Opened,
): Promise<Prepared> {
	const { options } = run;
	const schema = trainedSchema(registered, options);
	run.warnings.push(...omittedLabelWarnings(schema, options));

	// A stated schema is used even if it is a copy of a costly measurement. The model's card then adds that cost.
	const counted = isPrivate(options) && leavesRoomForJob(measurements, options) ? measurements : [];
	const prepared = {
		dataset: detail.name,
		schema,
		publicTrainingRows: size.publicTrainingRows,
		shares: planShares(options, schema, size, counted),
		filter,
		stream: detail.streamed ?? false,
	};
	await checkEarly(run, prepared);
	return prepared;
}
