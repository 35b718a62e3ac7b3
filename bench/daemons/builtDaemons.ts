/** Daemons of the built package, with the heap and allocator settings of `althing start`. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import buildPackage, { builtProgram } from "../../scripts/builtPackage.ts";
import { Daemon } from "../../testnet/daemon.ts";
import { type RecordFile, recordFiles, sliceDataset } from "../../testnet/dataSlices.ts";
import { foundOrganizations, type Organization } from "../../testnet/organizations.ts";

/** @param onUnexpectedEnd called when a process exits without being asked to */
async function builtDaemons(
	organizations: readonly Organization[],
	onUnexpectedEnd: (error: Error) => void,
	program = builtProgram("althing.mjs"),
): Promise<Daemon[]> {
	await buildPackage();
	return organizations.map(
		(organization) => new Daemon(organization, onUnexpectedEnd, { program, savesMemory: false }),
	);
}

/**
 * Creates organizations with a bundled dataset and passes their daemons to `use`, then stops and removes them.
 * @param use its signal is aborted when a daemon exits unexpectedly, and at the end
 * @param program the `althing.mjs` of another build
 */
export async function withDaemons<Result>(
	name: string,
	data: string,
	nodes: number,
	use: (daemons: readonly Daemon[], stopping: AbortSignal) => Promise<Result>,
	program?: string,
): Promise<Result> {
	return withDaemonsOf(name, recordFiles(await sliceDataset(data, nodes)), use, program);
}

/** Like {@link withDaemons}, with one organization for each file of records. */
export async function withDaemonsOf<Result>(
	name: string,
	records: readonly RecordFile[],
	use: (daemons: readonly Daemon[], stopping: AbortSignal) => Promise<Result>,
	program?: string,
): Promise<Result> {
	const root = await mkdtemp(join(tmpdir(), `althing-${name}-`));
	const stopping = new AbortController();
	const organizations = await foundOrganizations(root, records);
	const daemons = await builtDaemons(organizations, (error) => stopping.abort(error), program);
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
