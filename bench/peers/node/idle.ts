/** Launches built daemons that found a federation, register their data, and then stay idle. */
import { once } from "node:events";
import { withDaemons } from "../../daemons/builtDaemons.ts";
import { DATA, startFleet } from "../../daemons/fleetOfJobs.ts";
import { readSetting, say } from "./measurement.ts";

const { sites } = readSetting<{ sites: number }>();
await withDaemons("idle", DATA, sites, async (daemons, stopping) => {
	await startFleet(daemons, { rounds: 1, running: 1 }, stopping);
	say("idle", { pids: daemons.map(({ pid }) => pid) });
	await once(stopping, "abort");
});
