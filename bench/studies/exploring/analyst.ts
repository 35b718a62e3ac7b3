/** The sandboxed program: fits one model after another on built daemons, under standing approvals. */
import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { homedir } from "node:os";
import { stringify } from "yaml";
import type { JsonObject } from "#node/api/common.ts";
import { builtProgram } from "#scripts/builtPackage.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { Daemon } from "#testnet/daemon.ts";
import { EventFeed, endOf } from "#testnet/eventFeed.ts";
import { foundFederation, linkedUp } from "#testnet/founding.ts";
import { foundOrganizations } from "#testnet/organizations.ts";
import { createReporter } from "#testnet/reporter.ts";
import { addressOf, atSite } from "../../peers/links.ts";
import { readSetting, say } from "../../peers/node/measurement.ts";
import { cpuSecondsOf } from "../../processes.ts";
import { althing } from "../trial/hospitals.ts";
import { drawModels, HEADER, type Model, SCHEMA, simulateSites } from "./cohort.ts";

export interface ExploringSetting {
	readonly rows: number;
	readonly studies: number;
	readonly isDistant: boolean;
}

export interface TimedFit {
	readonly seconds: number;
	/** Of all daemons together. */
	readonly cpuSeconds: number;
	readonly rounds: number;
	readonly firstEstimate: number;
}

const FIRST_PORT = 4001;
const PURPOSE = "Risk factors";
const DAY_MS = 86_400_000;

const { rows, studies, isDistant } = readSetting<ExploringSetting>();
// The sandbox ends the daemons, so an error only has to end this process.
const { signal } = new AbortController();
const files = simulateSites(rows).map((lines) => ({
	name: "cohort.csv",
	rows: lines.length,
	summary: "",
	write: (path: string) => writeFile(path, [HEADER, ...lines, ""].join("\n")),
}));
const daemons = (await foundOrganizations(homedir(), files)).map(
	(organization, site) =>
		new Daemon(organization, assert.ifError, {
			program: builtProgram("althing.mjs"),
			savesMemory: false,
			launcher: isDistant ? atSite(homedir(), site) : [],
		}),
);
const [lead, ...others] = daemons as [Daemon, ...Daemon[]];

await Promise.all(daemons.map(start));
await foundFederation(
	daemons,
	{ traits: { promise: undefined } },
	createReporter(true, { write: () => true }),
	signal,
);
await linkedUp(daemons, signal);
await Promise.all(others.map(grantApproval));

let ended = Promise.withResolvers<void>();
new EventFeed([lead], signal).listen((_, event) => {
	assert.equal(endOf(event), undefined);
	if (event.type === "job.state" && event.data.state === "completed") ended.resolve();
});
for (const model of drawModels(studies)) say("result", await timeFit(model));

async function start(daemon: Daemon, site: number): Promise<void> {
	const { name, configFile, dataFile: path } = daemon.organization;
	const configuration = {
		organization: { name },
		network: { listen: [`/ip4/${isDistant ? addressOf(site) : "127.0.0.1"}/tcp/${FIRST_PORT + site}`] },
		policy: { techniques: ["study"], autoApproveMembers: true },
		health: { port: 0 },
	};
	await writeFile(configFile, stringify(configuration), { mode: 0o600 });
	await daemon.start(signal);
	await daemon.client.call("data.add", { name: SCHEMA.name, path, description: SCHEMA as JsonObject });
}

function grantApproval(daemon: Daemon): Promise<string> {
	const terms = {
		purpose: PURPOSE,
		member: lead.name,
		dataset: SCHEMA.name,
		technique: "study",
		"exact-analyses": studies,
		until: new Date(Date.now() + DAY_MS).toISOString().slice(0, 10),
	};
	const flags = Object.entries(terms).map(([flag, value]) => `--${flag}=${value}`);
	return althing(daemon, ["approval", "grant", "--all-columns", ...flags], signal);
}

/** Makes the calls of `althing fit`. */
async function timeFit(model: Model): Promise<TimedFit> {
	const spec = {
		name: "fit",
		description: PURPOSE,
		technique: "study",
		data: { set: SCHEMA.name },
		privacy: { mechanism: "none" },
		analyses: [model],
	};
	const pids = daemons.map(({ pid }) => pid!);
	const [cpuBefore, startedMs] = [cpuSecondsOf(pids), performance.now()];

	ended = Promise.withResolvers();
	await lead.client.call("job.check", { file: stringify(spec) });
	const { id: job } = await lead.client.call("job.submit", { spec });
	await ended.promise;
	const answer = (await lead.client.call("job.show", { job })).answer as unknown as StudyAnswer;
	const seconds = (performance.now() - startedMs) / 1000;

	const [fit] = answer.analyses;
	assert.ok(fit && "coefficients" in fit, "The model was refused.");
	const firstEstimate = fit.coefficients[0]!.estimate!;
	return { seconds, cpuSeconds: cpuSecondsOf(pids) - cpuBefore, rounds: answer.rounds, firstEstimate };
}
