/** A node of 0.5.0 that finished two jobs whose techniques have been removed since. */
import { join } from "node:path";
import { ReleasedOrganizations } from "./organizations.ts";

export const REMOVED = join(import.meta.dirname, "e17b3432/removed");
export const NORTH = "north-clinic";
/** PSI by oblivious transfer. */
export const TRANSFER_JOB = "59f91ae1ffff4df596ac927a10fa3e05";
/** An exact `glm_job()` of the R package. */
export const R_TRAINER_JOB = "99030a0081f7b573f8822c07040b4004";

/** Starts the current daemon on a copy of that node's data directory. */
export async function openRemovedJobs(): Promise<ReleasedOrganizations> {
	const archive = join(REMOVED, "organizations.tar.gz");
	const organizations = await ReleasedOrganizations.unpackArchive(archive, "2027-01-08T20:00:00Z");
	await organizations.start();
	return organizations;
}
