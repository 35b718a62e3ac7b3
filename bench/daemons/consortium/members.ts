/** The members of the consortium: their records, their configuration and their federation. */
import { readFile, writeFile } from "node:fs/promises";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { stringify } from "yaml";
import { addDataset } from "#node/cli/data/addDataset.ts";
import { freePort } from "#node/network/freePort.ts";
import { seededRandomForTests } from "#src/data/testnetPartition.ts";
import { DATA_FOLDER } from "#testnet/dataSlices.ts";
import { foundFederation, linkedUp } from "#testnet/founding.ts";
import { createReporter } from "#testnet/reporter.ts";
import type { DefaultFleet } from "../defaultFleet.ts";

/** The records of each dataset at each member, whatever the consortium's size. */
export const ROWS = 300;
const DATASETS = ["digits-8x8", "simulated-trial"];
/** The default rules, except that the study may be exact. */
const RULES = {
	privacyFloor: { requireDifferentialPrivacy: false, techniques: ["distributed_gaussian", "none"] },
};

/** Starts the daemons. Only addresses, approvals and the two techniques are configured. */
export async function startMembers({ daemons, signal }: DefaultFleet): Promise<void> {
	for (const daemon of daemons) {
		const configuration = {
			organization: { name: daemon.name },
			network: { listen: [`/ip4/127.0.0.1/tcp/${await freePort()}`] },
			policy: {
				techniques: ["federated_learning", "study"],
				autoApproveJobs: true,
				exactDisclosures: "allow",
				autoApproveMembers: true,
			},
			health: { port: 0 },
		};
		await writeFile(daemon.organization.configFile, stringify(configuration), { mode: 0o600 });
	}

	// Node.js writes its compile cache at exit.
	await daemons[0]!.start(signal);
	await daemons[0]!.stop();
	const waiting = daemons.values();
	const startInTurn = async () => {
		for (const daemon of waiting) await daemon.start(signal);
	};
	await Promise.all(Array.from({ length: 2 * availableParallelism() }, startInTurn));
}

/** Founds the federation, which all others ask to join at once, and waits until every pair is linked. */
export async function admitMembers({ daemons, signal }: DefaultFleet): Promise<void> {
	const silent = createReporter(true, { write: () => true });
	const charter = { name: "consortium", rules: RULES };
	await foundFederation(daemons, { traits: { promise: undefined }, charter }, silent, signal);
	await linkedUp(daemons, signal);
}

/** Gives each member rows drawn with replacement from the bundled tables. */
export async function addRecords({ daemons }: DefaultFleet): Promise<void> {
	const random = seededRandomForTests(daemons.length);
	for (const name of DATASETS) {
		const table = gunzipSync(await readFile(join(DATA_FOLDER, `${name}.csv.gz`)));
		const [header, ...lines] = String(table).trim().split("\n");
		await Promise.all(
			daemons.map(async ({ organization, client }) => {
				const drawn = Array.from({ length: ROWS }, () => lines[Math.floor(random() * lines.length)]);
				const path = join(organization.home, `${name}.csv`);
				await writeFile(path, `${[header, ...drawn].join("\n")}\n`, { mode: 0o600 });
				await addDataset(client, { name, path, description: name });
			}),
		);
	}
}
