/** Exports the testnet's jobs for the other systems, and checks the model that Althing's nodes trained. */
import { globSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { AlthingError } from "../../crypto/error.ts";
import { createRpcClient } from "../../node/rpc/client.ts";
import type { Dataset } from "../../src/data/dataset.ts";
import { prepare } from "../../src/data/schema.ts";
import { importSafetensors } from "../../src/learning/formats/safetensors.ts";
import { calibrateNoiseMultiplier } from "../../src/privacy/accounting/calibration.ts";
import { sliceDataset } from "../../testnet/dataSlices.ts";
import { qualityOf } from "../../testnet/pooledBaseline.ts";
import { SITES } from "./limits.ts";

/** Four times the accuracy of guessing, which even a short run reaches. */
const MIN_ACCURACY = 0.4;
/** How often FLARE's clients ask for a task; its default is 2 s. */
export const FLARE_POLL_SECONDS = { deployed: 0.05, simulated: 0.1 };

/** A job for python/federated_task.py. It also has the keys of the job file's `training` and `privacy`. */
export interface FederatedJob {
	readonly name: string;
	readonly rounds: number;
	/** The perceptron's layer widths, from features to classes. */
	readonly widths: readonly number[];
	readonly expectedBatch: number;
	/** Whether FLARE's filters convert models and updates to float16. */
	readonly isQuantized?: boolean;
}

export interface SharedJob {
	readonly job: FederatedJob;
	/** Test records that no organization holds. */
	readonly test: Dataset;
}

export async function readJobFile(name: string) {
	return parse(await readFile(new URL(`../../configs/jobs/${name}.yaml`, import.meta.url), "utf8"));
}

/** Writes each organization's records into `folder` as float32. `records` is the start of the files' paths. */
export async function shareRecords(
	name: string,
	count: number,
	folder: string,
): Promise<{ records: string; inputs: number; test: Dataset }> {
	const { sites, description, test } = await sliceDataset(name, count);
	let inputs = 0;
	const records = join(folder, name);
	for (const [site, slice] of sites.entries()) {
		const { features, labels } = prepare(slice, description);
		await writeFile(`${records}-${site}.features`, features);
		await writeFile(`${records}-${site}.labels`, labels);
		inputs = features.length / labels.length;
	}
	return { records, inputs, test };
}

/** Reads the job of a shipped dataset, and shares its records. */
export async function shareJob(name: string, rounds: number, folder: string): Promise<SharedJob> {
	const { model, training, privacy } = await readJobFile(name);
	const { records, inputs, test } = await shareRecords(name, SITES, folder);
	const { epsilon, delta, samplingRate: samplingProbability } = privacy;
	const noiseMultiplier = calibrateNoiseMultiplier({ epsilon, delta, samplingProbability, steps: rounds });
	const widths = [inputs, ...(model.hidden ?? []), test.labelNames.length];
	return { job: { ...training, ...privacy, name, rounds, widths, records, noiseMultiplier }, test };
}

/**
 * Checks the model by querying the nodes of a running testnet. The testnet's own verdict waits for a baseline
 * that takes longer than the job.
 * @param home the folder with the nodes' directories
 * @throws AlthingError `bench.wrong_result` unless all nodes have the same model and it has learned
 */
export async function checkTestnet(home: string, job: string, test: Dataset): Promise<void> {
	const clients = await Promise.all(
		globSync(`${home}/**/rpc.sock`).map(async (socketPath) => {
			const token = (await readFile(join(dirname(socketPath), "admin.token"), "utf8")).trim();
			return createRpcClient({ endpoint: { socketPath }, token });
		}),
	);
	const models = await Promise.all(clients.map((client) => client.call("model.show", { job })));
	if (models.filter(({ hash }) => hash === models[0]?.hash).length !== SITES)
		throw new AlthingError("bench.wrong_result", "the models differ");
	const { files } = await clients[0]!.call("model.export", { job, format: "safetensors", personal: false });
	const { model, parameters } = importSafetensors(await clients[0]!.download(files[0]!.path));
	const { accuracy } = await qualityOf(model, parameters, test);
	if (!(accuracy >= MIN_ACCURACY))
		throw new AlthingError("bench.wrong_result", `accuracy ${accuracy.toFixed(2)}`);
}
