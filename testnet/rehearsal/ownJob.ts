/** The job of a testnet on the user's own records: a job file, or the one that `althing train --federation` chooses. */

import { parseDocument } from "yaml";
import { generateIdentitySeed, signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import { readInput } from "../../node/cli/common/inputFile.ts";
import { textWithPeerIds } from "../../node/federation/namesInJobFiles.ts";
import type { RpcClient } from "../../node/rpc/client.ts";
import { type OpenJob, parseOpenJob } from "../../src/catalog/protocolChoice.ts";
import { memberReferences, withPeerIds } from "../../src/jobs/keys/memberKeys.ts";
import { isOpenTraining } from "../../src/techniques/training/job/openTraining.ts";
import { isMapping } from "../../src/yaml/schemaForms.ts";
import { DEFAULT_EPSILON, type TestnetOptions } from "../options.ts";
import { unusable } from "./inferredSchema.ts";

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

/** Returns the plan of `althing train --federation`. @throws AlthingError if the node refuses its job */
export function defaultPlan(
	client: RpcClient,
	data: string,
	{ rounds, epsilon = DEFAULT_EPSILON }: Overrides,
) {
	return client.call("train.plan", { data, federation: true, epsilon, rounds });
}

function overridden(job: OpenJob, { rounds, epsilon }: Overrides): OpenJob {
	const changed = (section: string, key: string, value: number | undefined) => {
		const keys = job[section] ?? {};
		if (value === undefined) return {};
		if (isMapping(keys) && (key in keys || isOpenTraining(job)))
			return { [section]: { ...keys, [key]: value } };
		throw unusable(`--${key} does not apply, because the job has no ${section}.${key}.`);
	};
	return { ...job, ...changed("training", "rounds", rounds), ...changed("privacy", "epsilon", epsilon) };
}
