/** Trains the default model without noise on built daemons at the emulated sites. */
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { builtProgram } from "#scripts/builtPackage.ts";
import { Daemon } from "#testnet/daemon.ts";
import { foundFederation, linkedUp } from "#testnet/founding.ts";
import { foundOrganizations } from "#testnet/organizations.ts";
import { createReporter } from "#testnet/reporter.ts";
import { buildClinicSchema, CLINIC_FEATURES, simulateClinic } from "#testnet/simulate/clinicTable.ts";
import { median } from "../../bench.ts";
import { atSite } from "../links.ts";
import { readSetting, say } from "./measurement.ts";
import { startAtSite } from "./siteDaemons.ts";

export interface ExactSetting {
	readonly label: string;
	readonly siteRows: readonly number[];
}

const DATA = "clinic";
const POLL_MS = 1000;

const { label, siteRows } = readSetting<ExactSetting>();
// The sandbox ends the daemons, so an error only has to end this process.
const { signal } = new AbortController();
const files = siteRows.map((rows, site) => ({
	name: `${DATA}.csv`,
	rows,
	summary: `${rows} simulated patients`,
	write: (path: string) => writeFile(path, simulateClinic(rows, site + 1)),
}));
const daemons = (await foundOrganizations(homedir(), files)).map(
	(organization, site) =>
		new Daemon(organization, assert.ifError, {
			program: builtProgram("althing.mjs"),
			savesMemory: false,
			launcher: atSite(homedir(), site),
		}),
);
await Promise.all(
	daemons.map(async (daemon, site) => {
		await startAtSite(daemon, site, { isDistant: true }, signal);
		const { dataFile: path } = daemon.organization;
		await daemon.client.call("data.add", { name: DATA, path, description: buildClinicSchema(DATA) });
	}),
);
const silent = createReporter(true, { write: () => true });
await foundFederation(daemons, { traits: { promise: undefined } }, silent, signal);
await linkedUp(daemons, signal);

const { client } = daemons[0]!;
const startedMs = performance.now();
const spec = { data: { set: DATA, label, features: CLINIC_FEATURES }, privacy: { mechanism: "none" } };
const { id: job } = await client.call("job.submit", { spec });
const estimates: number[] = [];
for (;;) {
	const { state, reason, round, progress } = await client.call("job.status", { job });
	if (state === "completed") break;
	assert.ok(["proposed", "queued", "running", "waiting"].includes(state), reason);
	say("round", { round, ...progress });
	estimates.push(progress?.secondsLeft ?? Number.NaN);
	await sleep(POLL_MS);
}

const seconds = (performance.now() - startedMs) / 1000;
const { history, finalEvaluation } = await client.call("job.show", { job });
say("result", {
	"total s": seconds,
	"estimate at half time s": estimates[estimates.length >> 1],
	rounds: history.length,
	"fast rounds": history.filter(({ fast }) => fast).length,
	"median round s": median(history.map((one) => one.seconds)),
	"sent MB": history.reduce((sum, { bytesSent }) => sum + bytesSent, 0) / 1e6,
	"test AUC or R²": finalEvaluation?.auc ?? finalEvaluation?.r2,
});
