/** Daemons of the package as it is installed: a build starts faster than the sources, and people run a build. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import buildPackage, { builtProgram } from "../../scripts/builtPackage.ts";
import { Daemon } from "../../testnet/daemon.ts";
import { recordFiles, sliceDataset } from "../../testnet/dataSlices.ts";
import { foundOrganizations, type Organization } from "../../testnet/organizations.ts";

/** @param onUnexpectedEnd told when a process ends without having been asked to */
export async function builtDaemons(
	organizations: readonly Organization[],
	onUnexpectedEnd: (error: Error) => void = () => undefined,
): Promise<Daemon[]> {
	await buildPackage();
	const program = builtProgram("althing.mjs");
	return organizations.map((organization) => new Daemon(organization, onUnexpectedEnd, { program }));
}

/**
 * Organizations with a shipped data set and their daemons, which are ended and removed whatever comes of `use`.
 * @param stopping aborted when a daemon ends by itself, and at the end
 */
export async function withDaemons<Result>(
	name: string,
	data: string,
	nodes: number,
	use: (daemons: readonly Daemon[], stopping: AbortSignal) => Promise<Result>,
): Promise<Result> {
	const root = await mkdtemp(join(tmpdir(), `althing-${name}-`));
	const stopping = new AbortController();
	const organizations = await foundOrganizations(root, recordFiles(await sliceDataset(data, nodes)));
	const daemons = await builtDaemons(organizations, (error) => stopping.abort(error));
	const killNow = () => {
		for (const daemon of daemons) daemon.killNow();
	};
	process.once("exit", killNow);
	try {
		return await use(daemons, stopping.signal);
	} finally {
		stopping.abort();
		await Promise.all(daemons.map((daemon) => daemon.stop()));
		process.removeListener("exit", killNow);
		await rm(root, { recursive: true, force: true });
	}
}
