/**
 * The list of runs as the ledger's audit needs it. It is apart from node/jobs/runs/runs.ts because the audit lies in a
 * lower layer, and its thread must not load the runs. The audit reads secure aggregation and single-organization jobs itself.
 */
import { gossipReleases } from "./gossip/writeAhead.ts";
import { roundReleases } from "./mpc/rounds/writeAhead.ts";
import { stageReleases } from "./mpc/writeAhead.ts";
import { answerReleases } from "./psi/writeAhead.ts";
import type { ReleaseReader } from "./releaseReader.ts";

/** Creates the reader of one job, by the prefix of its run's journal records. */
export const RELEASE_READERS: ReadonlyMap<string, () => ReleaseReader> = new Map([
	["gossip/", gossipReleases],
	["mpc/", stageReleases],
	["psi/", answerReleases],
	["training_on_shares/", roundReleases],
]);
