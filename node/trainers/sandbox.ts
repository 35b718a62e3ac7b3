/**
 * One isolated process of an approved bundle, which the node starts, restarts and stops. It has its own socket and
 * token, so it receives the requests of one job and can answer no other.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { equalBytes, toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { sha256 } from "../../crypto/primitives/hash.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import type { JobCode } from "../../src/jobs/traits.ts";
import type { AppRequest } from "../../src/techniques/training/local/appMessages.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";
import type { LastWords } from "../api/jobs/codeFailure.ts";
import { defineDataFile } from "../api/restoreRules.ts";
import { TRAINERS_FOLDER } from "./approvals.ts";
import type { Question } from "./attachment.ts";
import { Attachments } from "./attachments.ts";
import { type Bundle, visibleText } from "./bundle.ts";
import { entryOf } from "./entry.ts";
import {
	BUNDLE_INSIDE,
	CODE_FOLDER,
	type Isolation,
	type IsolationOptions,
	memoryBytes,
	openIsolation,
	toolEnvironment,
} from "./isolation.ts";
import type { ProcessStart } from "./processStart.ts";
import type { TrainerLog } from "./trainerLog.ts";
import { MAX_HEADER_BYTES } from "./trainerMessage.ts";
import { TRAINER_SOCKET, TrainerServer } from "./trainerServer.ts";

/** The folder in the data directory with one folder for each process. */
export const SANDBOXES_FOLDER = defineDataFile("sandboxes", "discard");
/** The code's folder, as its process sees it. */
export const CODE_INSIDE = `${BUNDLE_INSIDE}/${CODE_FOLDER}`;
/** The wait before a restart doubles from the first to the longest, and starts over after a run of that length. */
const RESTART_MS = { first: 1000, longest: 300_000 };
/** How long a process gets to end by itself. */
const GRACE_MS = 10_000;
/** The SDK uses two at a time. */
const MAX_CONNECTIONS = 8;
/** The largest message crosses a local socket in seconds. */
const UPLOAD_MS = 300_000;
/** The share of the memory for one attachment. The node also holds the previous one, and tables of their records. */
const ATTACHMENT_SHARE = 1 / 16;

const CONTAINER_MAY_RUN =
	"a trainer's container may still be running; if it had a GPU, stop the container and restart the node to use that GPU again";

export interface SandboxOptions extends IsolationOptions {
	readonly version: JobCode;
	/** What the process is for, as the log states it. */
	readonly purpose: string;
	/** @throws AlthingError `trainer.not_approved` */
	readonly approved: () => Promise<Bundle>;
	readonly output: TrainerLog;
	/** The maximum size of the message with which the process attaches, if the memory allows it. */
	readonly largestBytes: number;
	readonly onAttached: () => void;
	/** Called when a process has ended. */
	readonly onEnded?: ((words: LastWords) => void) | undefined;
}

interface Running {
	readonly child: ChildProcess;
	/** Resolves once the process has ended, its output is in the log, and its socket and files are gone. */
	readonly ended: Promise<LastWords>;
	readonly start: ProcessStart;
}

/** Writes a bundle's files into a new folder, which the caller removes. */
export async function unpack(directory: string, { files }: Pick<Bundle, "files">): Promise<string> {
	await mkdir(join(directory, SANDBOXES_FOLDER), { recursive: true, mode: 0o700 });
	const folder = await mkdtemp(join(directory, SANDBOXES_FOLDER, "/"));
	for (const { path, text } of files) {
		const target = join(folder, CODE_FOLDER, path);
		await mkdir(dirname(target), { recursive: true });
		await writeFile(target, text, { flag: "wx" });
	}
	return folder;
}

export class Sandbox extends Attachments {
	readonly #options: SandboxOptions;
	readonly #token: string;
	readonly #closed: AbortController;
	/** The process, from the moment that its start begins. */
	#running: Promise<Running> | undefined;
	#restart: NodeJS.Timeout | undefined;
	#restartMs = RESTART_MS.first;
	#isFinishing = false;
	/** The size of the model that the process last attached with. */
	#modelBytes = 0;
	/** The size of the server code's memory, which the job states. No answer has more than that and the model. */
	#serverMemoryBytes = 0;

	constructor(options: SandboxOptions) {
		const [token, closed] = [toHex(randomBytes(32)), new AbortController()];
		const approval = {
			get: () => (closed.signal.aborted ? undefined : {}),
			require: () => {
				closed.signal.throwIfAborted();
				return {};
			},
			authenticate: (name: string, given: string) => {
				const isOwn = equalBytes(sha256(Buffer.from(token)), sha256(Buffer.from(given)));
				if (isOwn && name === options.version.name) return;
				const message = `This socket serves only trainer ${options.version.name}, with the token in ${BUNDLE_INSIDE}.`;
				throw new AlthingError("trainer.bad_token", message);
			},
			// The process cannot write its copy, which was checked against the hash.
			requireSameCode: async () => {},
		};
		super(approval, options.directory, options.log, options.onAttached, options.config.startMinutes);
		this.#options = options;
		this.#token = token;
		this.#closed = closed;
	}

	get version(): JobCode {
		return this.#options.version;
	}

	/** @throws AlthingError `trainer.cannot_start`, `trainer.not_approved` */
	protected override async startProcess(): Promise<ProcessStart> {
		this.#closed.signal.throwIfAborted();
		return (await this.#start()).start;
	}

	override async attach(name: string, message: TrainerMessage): Promise<string> {
		const session = await super.attach(name, message);
		this.#modelBytes = message.arrays.parameters!.byteLength;
		return session;
	}

	override async next(name: string, session: string, waitMs: number): Promise<Question | undefined> {
		const question = await super.next(name, session, waitMs);
		const { serverStep }: Partial<AppRequest> = question?.message.facts ?? {};
		if (serverStep !== undefined)
			this.#serverMemoryBytes = Float32Array.BYTES_PER_ELEMENT * serverStep.memory;
		return question;
	}

	/** The code can put records in any text, and not only admins read errors, so the text goes to the trainer's log. */
	override quote(text: string): string {
		const { name } = this.version;
		this.#note(visibleText(text).replaceAll("\n", " ")).catch((err: unknown) =>
			this.#options.log.warn({ err, trainer: name }, "could not write a trainer's log"),
		);
		return `the operator can see why with \`althing trainer log ${name}\``;
	}

	/** Ends the process, which is restarted unless the sandbox is closed. */
	override stopProcess(_name?: string, graceMs = 0): void {
		const stop = ({ child, ended }: Running) => {
			// A container's client passes SIGTERM on, but cannot pass on SIGKILL.
			const timers = [
				setTimeout(() => child.kill(), graceMs),
				setTimeout(() => child.kill("SIGKILL"), graceMs + GRACE_MS),
			];
			return ended.then(() => timers.forEach(clearTimeout));
		};
		this.#running?.then(stop, () => {});
	}

	/** Notes that the process is about to get the trained model, after which it ends by itself. */
	expectEnd(): void {
		this.#isFinishing = true;
	}

	/**
	 * Stops the process for good, and resolves when it has ended.
	 * @param mayFinish whether a process that gets the trained model has time to end by itself
	 */
	async end(mayFinish = false): Promise<void> {
		const { name } = this.version;
		this.#closed.abort(
			new AlthingError("trainer.away", `the process of trainer ${name} was stopped`, { name }),
		);
		clearTimeout(this.#restart);

		this.stopProcess(name, mayFinish && this.#isFinishing ? GRACE_MS : 0);
		await this.#running?.then(
			({ ended }) => ended,
			() => {},
		);
		this.close();
	}

	#start(): Promise<Running> {
		if (this.#running !== undefined) return this.#running;

		clearTimeout(this.#restart);
		const startedMs = performance.now();
		const running = this.#launch();
		this.#running = running;
		const onEnded = () => {
			this.#running = undefined;
			if (this.#closed.signal.aborted || this.#isFinishing) return;
			if (performance.now() - startedMs > RESTART_MS.longest) this.#restartMs = RESTART_MS.first;
			this.#restart = setTimeout(() => void this.#start(), this.#restartMs);
			this.#restartMs = Math.min(2 * this.#restartMs, RESTART_MS.longest);
		};
		void running.then(({ ended }) => ended.then(onEnded), onEnded);
		return running;
	}

	async #launch(): Promise<Running> {
		const { config, version, approved, directory, largestBytes, log } = this.#options;
		const bundle = await approved();
		const folder = await unpack(directory, bundle);
		const attachBytes = Math.min(largestBytes, Math.floor(ATTACHMENT_SHARE * memoryBytes()));
		const server = new TrainerServer(join(folder, TRAINER_SOCKET), this, attachBytes, {
			connections: MAX_CONNECTIONS,
			uploadMs: UPLOAD_MS,
			answerBytes: () => MAX_HEADER_BYTES + this.#modelBytes + this.#serverMemoryBytes,
		});
		let isolation: Isolation | undefined;
		const remove = async (mayLiveOn = false) => {
			if (!mayLiveOn) isolation?.release();
			await server.stop();
			await rm(folder, { recursive: true, force: true });
		};

		try {
			isolation = await openIsolation(this.#options, version.name, folder, this.#closed.signal);
			await mkdir(join(folder, TRAINERS_FOLDER));
			await writeFile(join(folder, TRAINERS_FOLDER, `${version.name}.token`), this.#token, { mode: 0o600 });
			await server.start();
			this.#closed.signal.throwIfAborted();

			const [program = "", ...given] = [...isolation.python, ...entryOf(config, version, bundle)];
			const env = toolEnvironment(config);
			const child = spawn(program, given, { cwd: "/", env, stdio: ["ignore", "pipe", "pipe"] });
			const ended = this.#follow(child).then(async (words) => {
				// A killed client leaves its container running, which must not share a GPU with the next process.
				const mayLiveOn = config.container !== undefined && child.signalCode === "SIGKILL";
				if (mayLiveOn) log.warn({ trainer: version.name }, CONTAINER_MAY_RUN);
				await remove(mayLiveOn).catch((err: unknown) =>
					log.warn({ err, trainer: version.name }, "could not clean up after a trainer"),
				);
				this.#options.onEnded?.(words);
				return words;
			});
			return { child, ended, start: this.watch(version.name, { ended }) };
		} catch (cause) {
			await remove();
			if (!(cause instanceof AlthingError)) throw cause;
			// A job waits after this code, and the operator can remove the cause.
			throw new AlthingError("trainer.cannot_start", cause.message, { because: cause.code }, { cause });
		}
	}

	/** Logs a process's start, output and end. A log that cannot be written does not stop the supervision. */
	async #follow(child: ChildProcess): Promise<LastWords> {
		const { output } = this.#options;
		const exited = new Promise<string>((resolve) => {
			child.once("exit", (code, signal) => resolve(signal === null ? `exit code ${code}` : "stopped"));
			child.on("error", ({ message }) => resolve(message));
		});
		const copied = Promise.allSettled([
			this.#note("started"),
			output.follow(child.stdout!),
			output.follow(child.stderr!),
		]);
		const how = await exited;

		// A container that outlives its client would keep the pipes open.
		const cut = setTimeout(() => child.stdio.map((stream) => stream?.destroy()), GRACE_MS);
		const [, , errors] = await copied;
		clearTimeout(cut);
		await this.#note(how).catch((err: unknown) =>
			this.#options.log.warn({ err, trainer: this.version.name }, "could not write a trainer's log"),
		);
		return { exitCode: child.exitCode, output: errors.status === "fulfilled" ? errors.value : "" };
	}

	#note(what: string): Promise<void> {
		const { version, purpose, output } = this.#options;
		return output.write(
			`--- ${new Date().toISOString()} version ${version.code.slice(0, 12)} ${purpose}: ${what}\n`,
		);
	}
}
