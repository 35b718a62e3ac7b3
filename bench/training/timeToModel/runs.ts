/** Runs one training from a file to its model, with Althing's commands or with a peer in Python. */
import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { AlthingError } from "#crypto/error.ts";
import type { Daemon } from "#testnet/daemon.ts";
import { until } from "#testnet/deadline.ts";
import { linkedUp } from "#testnet/founding.ts";
import { readClockUs, requestProfiles, type Span } from "../../cpuProfiles.ts";
import { withDaemonsOf } from "../../daemons/builtDaemons.ts";
import { cpuSecondsOf, peakMBOf } from "../../processes.ts";
import { COLUMNS } from "./crashTable.ts";

const REFERENCES = join(import.meta.dirname, "references.py");
const MIB_PER_MB = 1e6 / 2 ** 20;
const JOB = "deaths";
const RECORD_OF_PROCESSING = ["--purpose", "Predict deaths", "--legal-basis", "public_task"];

export interface Cost {
	readonly seconds: number;
	readonly cpuSeconds: number;
	/** The largest resident set of one daemon, or of the Python process. */
	readonly peakMiB: number;
	readonly auc: number;
}

export interface Training {
	/** The `althing.mjs` of the build to measure. */
	readonly program: string;
	/** One CSV text for each node. */
	readonly tables: readonly string[];
	readonly isExact: boolean;
	/** Where all processes write CPU profiles, if they should. */
	readonly profileFolder?: string | undefined;
}

/** @throws AlthingError `bench.failed` */
export async function timePeer(python: string, peer: "dp-ebm" | "xgboost", file: string): Promise<Cost> {
	const startedMs = performance.now();
	const output = await runProgram(python, ["-W", "ignore", REFERENCES, peer, file], {});
	return { ...JSON.parse(output), seconds: (performance.now() - startedMs) / 1000 };
}

/**
 * Starts new nodes, founds their federation, and times the first `althing train` on them. The CPU time covers the daemons
 * and the commands of all members.
 * @throws AlthingError `bench.failed`
 */
export function timeAlthing(training: Training): Promise<Cost & { readonly span: Span }> {
	const { program, tables, isExact, profileFolder } = training;
	const files = tables.map((text) => ({
		name: "crashes.csv",
		rows: 0,
		summary: "",
		write: (path: string) => writeFile(path, text),
	}));
	const variables = profileFolder === undefined ? {} : requestProfiles(profileFolder);
	const command: Command = ({ organization }, args) =>
		runProgram(process.execPath, [program, "--data-dir", organization.dataDirectory, ...args], {
			cwd: organization.home,
			env: { ...process.env, ...variables },
		});

	const measure = async (daemons: readonly Daemon[], signal: AbortSignal) => {
		await Promise.all(daemons.map((daemon) => startOnLoopback(daemon, variables, signal)));
		if (daemons.length > 1) await foundWithCommands(daemons, command, isExact, signal);

		// The commands are this process's only children that end in the meantime.
		const pids = [process.pid, ...daemons.map(({ pid }) => pid!)];
		const [cpuBefore, fromUs] = [cpuSecondsOf(pids), readClockUs()];
		const auc = await trainWithCommands(daemons, command, isExact);
		const [cpuSeconds, toUs] = [cpuSecondsOf(pids) - cpuBefore, readClockUs()];
		const peakMiB = Math.max(...pids.slice(1).map(peakMBOf)) * MIB_PER_MB;
		return { seconds: (toUs - fromUs) / 1e6, cpuSeconds, peakMiB, auc, span: { fromUs, toUs } };
	};
	return withDaemonsOf("wait", files, measure, program);
}

type Command = (daemon: Daemon, args: readonly string[]) => Promise<string>;

async function startOnLoopback(
	daemon: Daemon,
	variables: Readonly<Record<string, string>>,
	signal: AbortSignal,
): Promise<void> {
	const { name, configFile } = daemon.organization;
	const configuration = {
		organization: { name },
		network: { listen: ["/ip4/127.0.0.1/tcp/0"] },
		health: { port: 0 },
	};
	await writeFile(configFile, JSON.stringify(configuration), { mode: 0o600 });
	await daemon.start(signal, variables);
}

async function foundWithCommands(
	daemons: readonly Daemon[],
	command: Command,
	isExact: boolean,
	signal: AbortSignal,
): Promise<void> {
	const [founder, ...guests] = daemons as [Daemon, ...Daemon[]];
	const preset = isExact ? "clinical-studies" : "private-training";
	const invitations = guests.flatMap(({ name }) => ["--invite", name]);
	await command(founder, ["federation", "create", "crashes", "--preset", preset, ...invitations]);
	for (const guest of guests) {
		const ticket = join(founder.organization.home, `${guest.organization.slug}.ticket`);
		await command(guest, ["federation", "join", "--ticket-file", ticket, "--yes"]);
	}
	await command(founder, ["federation", "approve", ...guests.map(({ name }) => name)]);
	const areMembers = async () => {
		const states = await Promise.all(
			guests.map(({ client }) => client.call("federation.show", {}).catch(() => undefined)),
		);
		return states.every(Boolean) || undefined;
	};
	await until(areMembers, { what: "the guests to be admitted", timeoutMs: 120_000, signal });
	await linkedUp(daemons, signal);
}

/** Returns the test AUC. */
async function trainWithCommands(
	daemons: readonly Daemon[],
	command: Command,
	isExact: boolean,
): Promise<number> {
	const [proposer, ...others] = daemons as [Daemon, ...Daemon[]];
	const privacy = isExact ? ["--exact"] : ["--epsilon", "2"];
	const together = others.length > 0 ? ["--federation", "--name", JOB] : [];
	const approval = ["job", "approve", JOB, "--file", "crashes.csv", "--wait", "600", ...RECORD_OF_PROCESSING];
	const [trained] = await Promise.all([
		command(proposer, ["--json", "train", "crashes.csv", ...COLUMNS, ...privacy, ...together]),
		...others.map((member) => command(member, [...approval, "--accept-mapping", "--no-prompt"])),
	]);
	return JSON.parse(trained).auc;
}

async function runProgram(
	program: string,
	args: readonly string[],
	options: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv },
): Promise<string> {
	try {
		return (await promisify(execFile)(program, args, { ...options, maxBuffer: 2 ** 26 })).stdout;
	} catch (cause) {
		const { message, stdout } = cause as Error & { stdout?: string };
		throw new AlthingError("bench.failed", `${message}\n${stdout ?? ""}`.trim(), {}, { cause });
	}
}
