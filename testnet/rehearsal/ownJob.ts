/** The job of a testnet on the user's own records: a job file, or the one that `althing train --federation` chooses. */
import { parseDocument } from "yaml";
import { generateIdentitySeed, signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import { readInput } from "../../node/cli/common/inputFile.ts";
import type { DatasetOptions } from "../../node/cli/train/options.ts";
import {
	checkJob,
	fitEpsilon,
	RefusedJob,
	registeredJob,
} from "../../node/cli/train/registered/checkedJob.ts";
import { textWithPeerIds } from "../../node/federation/namesInJobFiles.ts";
import type { RpcClient } from "../../node/rpc/client.ts";
import { firstAccepted } from "../../node/training/chosenModel.ts";
import { linearModel, type StatedModel } from "../../node/training/models.ts";
import { type OpenJob, parseOpenJob } from "../../src/catalog/protocolChoice.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { memberReferences, withPeerIds } from "../../src/jobs/keys/memberKeys.ts";
import { isMapping } from "../../src/yaml/schemaForms.ts";
import { DEFAULT_EPSILON, type TestnetOptions } from "../options.ts";
import { unusable } from "./inferredSchema.ts";

const DELTA = 1e-6;

type Overrides = Pick<TestnetOptions, "rounds" | "epsilon">;

/**
 * Reads a job file before the members exist. Their names stay in it, for the submitting node to resolve.
 * @throws AlthingError `job.invalid_file`, `job.invalid`, `usage.*`
 */
export async function readOwnJob(path: string, overrides: Overrides): Promise<OpenJob> {
	const text = await readInput(path);
	const document = parseDocument(text, { schema: "failsafe", logLevel: "silent" });
	const names = memberReferences(document.errors.length > 0 ? {} : document.toJS()).map((one) => one.text);
	const standIns = [...new Set(names)].map((organization) => ({
		organization,
		peer: signingKeyFromSeed(generateIdentitySeed()).peer,
	}));
	const parsed = parseOpenJob(await textWithPeerIds(text, async () => standIns), path);
	const job = withPeerIds(parsed, (peer) => standIns.find((one) => one.peer === peer)?.organization);

	if (isMapping(job.model) && job.model.kind === "trainer")
		throw unusable(`${path} needs a trainer. Pass its folder with --trainer.`);
	return overridden(job, overrides);
}

/** Returns the job that `althing train --federation` would submit. @throws AlthingError if the node refuses it */
export async function defaultJob(
	client: RpcClient,
	set: string,
	schema: DatasetSchema,
	{ rounds, epsilon = DEFAULT_EPSILON }: Overrides,
): Promise<OpenJob> {
	const options = { data: set, federation: true, epsilon, delta: DELTA, format: "onnx" } as DatasetOptions;
	const { cost } = await checkJob(client, registeredJob(schema, linearModel(schema), options));
	const checkedJob = async (model: StatedModel) => {
		const job = registeredJob(schema, model, options, cost);
		const training = { ...job.training, ...(rounds !== undefined && { rounds }) };
		return (await fitEpsilon(client, await checkJob(client, { ...job, training }))).job;
	};
	return (await firstAccepted(schema, options, checkedJob, (error) => error instanceof RefusedJob)).job;
}

function overridden(job: OpenJob, { rounds, epsilon }: Overrides): OpenJob {
	const changed = (section: string, key: string, value: number | undefined) => {
		const keys = job[section];
		if (value === undefined) return {};
		if (isMapping(keys) && key in keys) return { [section]: { ...keys, [key]: value } };
		throw unusable(`--${key} does not apply, because the job has no ${section}.${key}.`);
	};
	return { ...job, ...changed("training", "rounds", rounds), ...changed("privacy", "epsilon", epsilon) };
}
