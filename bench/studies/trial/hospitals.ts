/** Four hospitals of unequal size that hold the trial's records, and the commands that their staff type. */
import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { gunzipSync } from "node:zlib";
import { stringify } from "yaml";
import { freePort } from "#node/network/freePort.ts";
import { builtProgram } from "#scripts/builtPackage.ts";
import type { Daemon } from "#testnet/daemon.ts";
import type { RecordFile } from "#testnet/dataSlices.ts";
import { foundFederation, linkedUp } from "#testnet/founding.ts";
import { createReporter } from "#testnet/reporter.ts";

/** The hospital of each of ten consecutive rows. pooled.R has the same split. */
const HOSPITAL_OF_ROW = [0, 0, 0, 0, 1, 1, 1, 2, 2, 3];

export function trialFile(name: string): string {
	return join(import.meta.dirname, name);
}

export async function hospitalRecords(): Promise<RecordFile[]> {
	const table = gunzipSync(await readFile(trialFile("../../../test/vectors/study/gbsg2.csv.gz")));
	const [header, ...lines] = String(table).trim().split("\n");
	return [...new Set(HOSPITAL_OF_ROW)].map((hospital) => {
		const own = lines.filter((_, row) => HOSPITAL_OF_ROW[row % HOSPITAL_OF_ROW.length] === hospital);
		return {
			name: "gbsg2.csv",
			rows: own.length,
			summary: `${own.length} patients`,
			write: (path) => writeFile(path, `${[header, ...own].join("\n")}\n`),
		};
	});
}

/** Runs `althing` against a node, and returns its standard output. Rejects unless the exit code is 0. */
export async function althing(
	{ organization }: Daemon,
	args: readonly string[],
	signal: AbortSignal,
): Promise<string> {
	const command = [builtProgram("althing.mjs"), "--data-dir", organization.dataDirectory, ...args];
	return (await promisify(execFile)(process.execPath, command, { signal })).stdout;
}

/** Starts the nodes, registers their records and founds a federation that allows exact results. Jobs need approval. */
export async function openHospitals(daemons: readonly Daemon[], signal: AbortSignal): Promise<void> {
	const described = ["--schema", trialFile("schema.yaml"), "--mapping", trialFile("mapping.yaml")];
	await Promise.all(
		daemons.map(async (daemon) => {
			const { name, configFile, dataFile } = daemon.organization;
			const configuration = {
				organization: { name },
				network: { listen: [`/ip4/127.0.0.1/tcp/${await freePort()}`] },
				policy: { techniques: ["study"], autoApproveMembers: true },
				health: { port: 0 },
			};
			await writeFile(configFile, stringify(configuration), { mode: 0o600 });
			await daemon.start(signal);
			await althing(daemon, ["data", "add", "gbsg2", dataFile, ...described], signal);
		}),
	);
	const silent = createReporter(true, { write: () => true });
	await foundFederation(daemons, { traits: { promise: undefined } }, silent, signal);
	await linkedUp(daemons, signal);
}
