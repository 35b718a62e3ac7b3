/**
 * Grows the history of two partners by running jobs on their daemons, and keeps a copy of both data directories at
 * each size:
 *
 *     organizations.json     the partners
 *     PARTNER/               its records, its passphrase, and the data directory that grows
 *     jobs-200/PARTNER/node  its data directory after 200 jobs
 */
import { existsSync } from "node:fs";
import { cp, mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parse, stringify } from "yaml";
import { AlthingError } from "../../crypto/error.ts";
import { isEnd } from "../../node/api/jobs/jobEnds.ts";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { PRESETS } from "../../node/federation/rules/presets.ts";
import { freePort } from "../../node/network/freePort.ts";
import { Daemon } from "../../testnet/daemon.ts";
import { recordFiles, sliceDataset } from "../../testnet/dataSlices.ts";
import { foundFederation, linkedUp } from "../../testnet/founding.ts";
import { foundOrganizations, type Organization } from "../../testnet/organizations.ts";
import { createReporter } from "../../testnet/reporter.ts";
import { DATASET, jobOfMix } from "./jobMix.ts";

const JOBS_AT_ONCE = 6;
const POLL_MS = 1000;

export type Partners = readonly [Daemon, Daemon];

/** Returns the partners with their data directories in `folder`. */
function movedTo(folder: string, organizations: readonly Organization[]): Organization[] {
	return organizations.map((one) => {
		const dataDirectory = join(folder, one.slug, "node");
		return { ...one, dataDirectory, configFile: join(dataDirectory, "node.yaml") };
	});
}

/** Gives the partners free ports, so that copies of them can run at once. */
export async function assignPorts(partners: readonly Organization[]): Promise<void> {
	const listen: string[] = [];
	for (const _ of partners) listen.push(`/ip4/127.0.0.1/tcp/${await freePort()}`);

	for (const [own, { configFile }] of partners.entries()) {
		const bootstrap = partners.flatMap(({ peer }, at) => (at === own ? [] : `${listen[at]}/p2p/${peer}`));
		const configuration = parse(await readFile(configFile, "utf8"));
		await writeFile(
			configFile,
			stringify({ ...configuration, network: { listen: [listen[own]], bootstrap } }),
		);
	}
}

export async function copyDirectories(
	from: readonly Organization[],
	folder: string,
): Promise<Organization[]> {
	const copies = movedTo(folder, from);
	for (const [index, { dataDirectory }] of from.entries())
		await cp(dataDirectory, copies[index]!.dataDirectory, {
			recursive: true,
			// Stored addresses would lead a copy to the original's partner.
			filter: (path) => basename(path) !== "peerstore",
		});
	return copies;
}

/** Passes the partners' daemons to `use`, which starts them, and stops them afterwards. */
export async function withPartners<Result>(
	organizations: readonly Organization[],
	program: string,
	use: (daemons: Partners, signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
	const stopping = new AbortController();
	const daemons = organizations.map(
		(one) => new Daemon(one, (error) => stopping.abort(error), { program, savesMemory: false }),
	);
	const killNow = () => {
		for (const daemon of daemons) daemon.killNow();
	};
	process.once("exit", killNow);
	try {
		return await use(daemons as unknown as Partners, stopping.signal);
	} finally {
		stopping.abort();
		await Promise.all(daemons.map((daemon) => daemon.stop()));
		process.removeListener("exit", killNow);
	}
}

/**
 * Returns the partners after this many jobs, and runs the jobs that `root` lacks. An interrupted call can be repeated.
 * @throws AlthingError `bench.failed` if a job does not complete, or the history has grown beyond that size
 */
export async function historyOf(root: string, jobs: number, program: string): Promise<Organization[]> {
	const growing = await partnersIn(root, program);
	const kept = join(root, `jobs-${jobs}`);
	if (!existsSync(kept)) {
		await withPartners(growing, program, (daemons, signal) => growTo(jobs, daemons, signal));
		await rm(`${kept}.partial`, { recursive: true, force: true });
		await copyDirectories(growing, `${kept}.partial`);
		await rename(`${kept}.partial`, kept);
	}
	return movedTo(kept, growing);
}

async function partnersIn(root: string, program: string): Promise<Organization[]> {
	const list = join(root, "organizations.json");
	if (existsSync(list)) return JSON.parse(await readFile(list, "utf8"));

	await mkdir(root, { recursive: true });
	const organizations = await foundOrganizations(root, recordFiles(await sliceDataset(DATASET, 2)));
	await withPartners(organizations, program, federate);
	await writeFile(list, JSON.stringify(organizations));
	return organizations;
}

async function federate(daemons: Partners, signal: AbortSignal): Promise<void> {
	for (const daemon of daemons) {
		const { name, configFile, dataFile } = daemon.organization;
		const configuration = {
			organization: { name },
			network: { listen: [`/ip4/127.0.0.1/tcp/${await freePort()}`] },
			policy: {
				techniques: ["query", "study", "federated_learning", "differential_privacy"],
				autoApproveJobs: true,
				exactDisclosures: "allow",
				autoApproveMembers: true,
				exactResultsPerYear: 1000,
			},
			budgets: { epsilon: 24, delta: 1e-3 },
			jobs: { running: JOBS_AT_ONCE },
			health: { port: 0 },
		};
		await writeFile(configFile, stringify(configuration), { mode: 0o600 });
		await daemon.start(signal);
		await addDataset(daemon.client, { name: DATASET, path: dataFile, description: DATASET });
	}

	const rules = { ...PRESETS["two-partners"].rules, privacyFloor: { allowExactResults: true } };
	const silent = createReporter(true, { write: () => true });
	await foundFederation(
		daemons,
		{ traits: { promise: undefined }, charter: { name: "partners", rules } },
		silent,
		signal,
	);
	await linkedUp(daemons, signal);
}

async function growTo(jobs: number, daemons: Partners, signal: AbortSignal): Promise<void> {
	await Promise.all(daemons.map((daemon) => daemon.start(signal)));
	await linkedUp(daemons, signal);
	const { jobs: listed } = await daemons[0].client.call("job.list", {});
	if (listed.length > jobs)
		throw new AlthingError(
			"bench.failed",
			`The history has more than ${jobs} jobs. Use another --directory.`,
		);
	for (const { id, state } of listed) if (!isEnd(state)) await untilCompleted(daemons[0], id, signal);

	let next = listed.length;
	async function runJobs(): Promise<void> {
		while (next < jobs) {
			const number = next++;
			const spec = jobOfMix(number);
			const isAlone = spec.technique === "differential_privacy";
			const submitter = daemons[isAlone ? 0 : number % 2]!;
			const { id } = await submitter.client.call("job.submit", { spec });
			for (const daemon of isAlone ? [submitter] : [submitter, ...daemons.filter((one) => one !== submitter)])
				await untilCompleted(daemon, id, signal);
			if (number % 100 === 99) console.error(`${number + 1} of ${jobs} jobs`);
		}
	}
	await Promise.all(Array.from({ length: JOBS_AT_ONCE }, runJobs));
}

/** @throws AlthingError `bench.failed` if the job ends otherwise */
export async function untilCompleted(daemon: Daemon, job: string, signal: AbortSignal): Promise<void> {
	for (;;) {
		const { state, reason } = await daemon.client.call("job.status", { job });
		if (state === "completed") return;
		if (isEnd(state)) throw new AlthingError("bench.failed", `Job ${job} is ${state}: ${reason}`);
		await sleep(POLL_MS, undefined, { signal });
	}
}
