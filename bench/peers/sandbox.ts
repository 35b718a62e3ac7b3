/**
 * Runs a program in its own namespaces, with loopback networking only. Its child processes end with it. It
 * gets an empty home folder, its setting in `BENCH_SETTING`, and only `PATH` from the caller's environment.
 * With `links`, it can also reach emulated sites inside the sandbox.
 */
import { execFile, spawn } from "node:child_process";
import { EventEmitter, on, once } from "node:events";
import { createWriteStream } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { promisify } from "node:util";
import { AlthingError } from "../../crypto/error.ts";
import type { Links } from "./links.ts";

/** Arguments of setpriv, which ends the namespaces even if the benchmark is killed. */
const ISOLATED = [
	...["--pdeathsig", "KILL", "unshare", "--map-root-user", "--net", "--uts", "--pid", "--mount-proc"],
	...["--kill-child", "sh", "-c", 'ip link set lo up && hostname localhost && exec "$@"', "sh"],
];

const ENVIRONMENT = {
	DO_NOT_TRACK: "1",
	FLWR_TELEMETRY_ENABLED: "0",
	FLWR_DISABLE_UPDATE_CHECK: "1",
	ORT_DISABLE_TELEMETRY: "1",
	// The nodes share the cores, so additional BLAS threads would only slow them down.
	OMP_NUM_THREADS: "1",
	OPENBLAS_NUM_THREADS: "1",
	PYTHONPATH: join(import.meta.dirname, "python"),
	PYTHONUNBUFFERED: "1",
};

export interface Program {
	readonly command: readonly [string, ...string[]];
	readonly setting?: object;
	readonly environment?: Readonly<Record<string, string>>;
	readonly links?: Links | undefined;
	/** Replaces the runner's time limit. */
	readonly timeoutMs?: number;
}

/** A JSON line that the program printed, or sent to `events.sock` in its home. */
interface ProgramEvent {
	readonly event: string;
	readonly [fact: string]: unknown;
}

export interface Running {
	/** The id of the process whose only child is the program. */
	readonly pid: number;
	readonly home: string;
	/** The start time, on the clock of `performance.now()`. */
	readonly startedMs: number;
	/** The next event of one of these kinds. @throws AlthingError `bench.program_ended` */
	next(...kinds: string[]): Promise<ProgramEvent>;
}

/** @throws AlthingError `bench.no_sandbox` unless programs can be confined to a loopback-only network */
export async function requireSandbox(): Promise<void> {
	const found = await promisify(execFile)("setpriv", [...ISOLATED, "ip", "-brief", "link"]).then(
		({ stdout }) => stdout.trim(),
		(error: Error) => error.message.trim(),
	);
	if (/^lo .*$/.test(found)) return;
	throw new AlthingError(
		"bench.no_sandbox",
		`Peers run only in a loopback-only network namespace, and none could be made here (${found}). It takes Linux with user namespaces, util-linux and iproute2.`,
	);
}

/** Starts the program, and ends it when `watch` is done or the time is up. */
export async function inSandbox<Result>(
	{ command, setting = {}, environment, links }: Program,
	{ logFile, timeoutMs }: { readonly logFile: string; readonly timeoutMs: number },
	watch: (running: Running) => Promise<Result>,
): Promise<Result> {
	const home = await mkdtemp(join(tmpdir(), "althing-"));
	const log = createWriteStream(logFile);
	const output = new EventEmitter();
	const lines = on(output, "line", { close: ["end"] });
	const read = (input: Readable) =>
		createInterface({ input }).on("line", (line) => {
			log.write(`${line}\n`);
			if (line.startsWith('{"event"')) output.emit("line", line);
		});
	const server = createServer(read).listen(join(home, "events.sock"));
	const startedMs = performance.now();
	const router = links === undefined ? [] : ["python3", join(ENVIRONMENT.PYTHONPATH, "links.py")];
	const child = spawn("setpriv", [...ISOLATED, ...router, ...command], {
		cwd: home,
		stdio: ["ignore", "pipe", "pipe"],
		timeout: timeoutMs,
		killSignal: "SIGKILL",
		env: {
			...environment,
			...ENVIRONMENT,
			PATH: `${dirname(command[0])}:${process.env.PATH}`,
			HOME: home,
			TMPDIR: home,
			BENCH_SETTING: JSON.stringify(setting),
			BENCH_LINKS: JSON.stringify(links ?? null),
		},
	});
	read(child.stdout);
	read(child.stderr);
	child.once("error", (error) => log.write(`${error.message}\n`));
	child.once("close", () => server.close(() => log.end(() => output.emit("end"))));
	const ended = once(output, "end");
	const next = async (...kinds: string[]) => {
		for (let line = await lines.next(); !line.done; line = await lines.next()) {
			const event: ProgramEvent = JSON.parse(line.value[0]);
			if (kinds.includes(event.event)) return event;
		}
		const how = child.killed
			? `no result in ${timeoutMs / 1000} s`
			: `exit ${child.exitCode ?? child.signalCode}`;
		throw new AlthingError("bench.program_ended", how);
	};
	try {
		return await watch({ pid: child.pid ?? Number.NaN, home, startedMs, next });
	} finally {
		child.kill("SIGKILL");
		await ended;
		await rm(home, { recursive: true, force: true, maxRetries: 5 });
	}
}
