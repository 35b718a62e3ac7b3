/** Code that travels with jobs: which of it this node takes, its review, and the sandboxes that run it. */

import { existsSync } from "node:fs";
import { mkdir, readdir, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { JobCode } from "../../src/jobs/traits.ts";
import type { Caller } from "../api/call.ts";
import { CodeFailure, type LastWords } from "../api/jobs/codeFailure.ts";
import type { CodeReview } from "../api/jobs/trainers.ts";
import { oneAtATime } from "../api/oneAtATime.ts";
import { RESTART_THE_NODE } from "../api/restartText.ts";
import type { BundlesConfig } from "../config/bundles.ts";
import { removing } from "../files.ts";
import { type Approvals, TRAINERS_FOLDER } from "./approvals.ts";
import type { Attached } from "./attachment.ts";
import type { Bundle } from "./bundle.ts";
import { reviewedFiles } from "./bundleReview.ts";
import {
	BundleVersions,
	MAX_WAITING_PER_MEMBER,
	type VersionStore,
	type WaitingVersion,
} from "./bundleVersions.ts";
import { type IsolationOptions, testedPython } from "./isolation.ts";
import { SANDBOXES_FOLDER, Sandbox, type SandboxOptions, unpack } from "./sandbox.ts";
import { type Asker, StartQueue } from "./startQueue.ts";
import { TrainerLog } from "./trainerLog.ts";
import { findMistake } from "./trialWithoutRecords.ts";

/** The files that declare a bundle's requirements. */
const DECLARATIONS = ["requirements.txt", "pyproject.toml"];
/** How long code may work outside a job, once it has attached. */
const INSPECT_MS = 120_000;
/** How often a start outside a job is checked for being still wanted. */
const WANTED_MS = 1000;

export interface BundlesOptions extends Omit<IsolationOptions, "config"> {
	/** Undefined unless the operator has enabled bundles. */
	readonly config: BundlesConfig | undefined;
	readonly store: VersionStore;
	/** The trainers that the operator added by hand, whose names no bundle can take. */
	readonly added: Pick<Approvals, "get">;
	readonly largestBytes: number;
	readonly onAttached: () => void;
}

export class Bundles {
	readonly versions: BundleVersions;
	readonly #options: BundlesOptions;
	readonly #sandboxes = new Set<Sandbox>();
	readonly #byJob = new Map<string, Sandbox>();
	readonly #logs = new Map<string, TrainerLog>();
	/** By submitter and version: the code that is being fetched or awaits its trial. */
	readonly #arriving = new Map<PeerId, Map<string, Promise<WaitingVersion>>>();
	/** By version: the trials that are queued or running. */
	readonly #trials = new Map<string, Promise<void>>();
	/** Any member can propose jobs, so the trials, which are short, run one at a time. */
	readonly #inTurn = oneAtATime();
	readonly #queue = new StartQueue();
	#isStopped = false;

	private constructor(options: BundlesOptions, versions: BundleVersions) {
		this.#options = options;
		this.versions = versions;
	}

	static async open(options: BundlesOptions): Promise<Bundles> {
		// A node that was killed leaves its sandboxes' files behind.
		await rm(join(options.directory, SANDBOXES_FOLDER), { recursive: true, force: true });
		if (options.config !== undefined)
			await mkdir(join(options.directory, TRAINERS_FOLDER), { recursive: true, mode: 0o700 });
		return new Bundles(options, await BundleVersions.open(options.store));
	}

	async stop(): Promise<void> {
		this.#isStopped = true;
		await Promise.all([...this.#sandboxes].map((sandbox) => this.#end(sandbox)));
	}

	/** Returns why this node takes no code for a trainer, if it takes none. */
	refusal(name: string): AlthingError | undefined {
		const { config, added } = this.#options;
		const refuse = (why: string) => new AlthingError("policy.bundles", `our policy ${why}`);
		if (config === undefined || !Object.hasOwn(config.records, name))
			return refuse(
				`does not accept code sent with a job for trainer ${name}. To allow it, add the trainer to bundles.records in node.yaml and ${RESTART_THE_NODE}`,
			);
		if (added.get(name) === undefined) return undefined;
		return refuse(
			`does not let a job replace the code of trainer ${name}, which the operator added. To accept its code from jobs, run \`althing trainer rm ${name}\``,
		);
	}

	/** Returns a trainer's last approved version, or undefined if it has none or its code does not come with jobs. */
	latest(name: string): JobCode | undefined {
		const code = this.refusal(name) === undefined ? this.versions.latest(name)?.code : undefined;
		return code === undefined ? undefined : { name, code };
	}

	/**
	 * Keeps a new version for review, if this node could run it. Runs none of its code.
	 * @throws AlthingError `policy.bundles`, `trainer.no_isolation`, `trainer.unmet_requirements`, `trainer.bad_bundle`
	 */
	async receive(name: string, bundle: Bundle, submitter: PeerId): Promise<WaitingVersion> {
		await this.requireRunnable(name, bundle);
		return this.versions.keep(name, bundle, submitter);
	}

	/**
	 * Fetches a member's version and receives it. Takes one of the member's places first, so that proposals cannot fill the
	 * memory or the queue of trials.
	 * @throws AlthingError `job.no_code` if the member has no free place, or as `fetch` and {@link receive}
	 */
	async obtain(version: JobCode, submitter: PeerId, fetch: () => Promise<Bundle>): Promise<WaitingVersion> {
		const own = this.#arriving.getOrInsert(submitter, new Map());
		if (own.size >= MAX_WAITING_PER_MEMBER && !own.has(keyOf(version)))
			throw new AlthingError(
				"job.no_code",
				`the node is still checking ${MAX_WAITING_PER_MEMBER} other versions of code from the job's submitter. Try again later`,
			);

		return shareWork(own, version, async () => this.receive(version.name, await fetch(), submitter));
	}

	/** @throws AlthingError as {@link receive} */
	async requireRunnable(name: string, bundle: Bundle): Promise<void> {
		await shareWork(this.#trials, { name, code: bundle.code }, () => this.#runTrial(name, bundle));
	}

	async #runTrial(name: string, bundle: Bundle): Promise<void> {
		const isolation = this.#isolationFor(name);
		await this.#inTurn(async () => {
			// Code that is not there cannot run, whatever the operator's environment puts on Python's path.
			const files = bundle.files.filter(({ path }) => DECLARATIONS.includes(path));
			const folder = await unpack(isolation.directory, { files });
			await using _removal = removing(folder);
			await testedPython(isolation, name, folder);
		});
	}

	/** Describes a version that waits or is approved. */
	async review(name: string, bundle: Bundle): Promise<CodeReview> {
		const { code } = bundle;
		const request = this.versions.waiting({ name, code })?.id;
		const latest = this.latest(name);
		const previous = latest && (await this.versions.approved(latest));
		return {
			trainer: name,
			code,
			...(request && { request }),
			...(previous && { previous: previous.code }),
			files: await reviewedFiles(bundle, previous),
		};
	}

	/**
	 * Runs an approved version outside any job, until `read` is done.
	 * @throws AlthingError `trainer.silent` if `read` takes longer than `limitMs`, or as {@link Sandbox.require}
	 */
	async inspect<T>(
		version: JobCode,
		read: (attached: Attached, sandbox: Sandbox) => T | Promise<T>,
		limitMs = INSPECT_MS,
		{ member, isWanted, onTurn }: Asker = {},
	): Promise<T> {
		const unwanted = new AbortController();
		const check = () => isWanted?.() === false && unwanted.abort(notWanted(version));
		const checking = setInterval(check, WANTED_MS);
		const run = () => {
			onTurn?.();
			return this.#runAlone(this.#sandbox(version, "outside a job"), read, limitMs, unwanted.signal);
		};
		try {
			return await this.#queue.run(member, unwanted.signal, run);
		} catch (error) {
			const hasCrashed = error instanceof CodeFailure && error.lastWords.exitCode !== undefined;
			throw hasCrashed ? new CodeFailure(error, error.lastWords, () => this.#findMistake(version)) : error;
		} finally {
			clearInterval(checking);
		}
	}

	async #runAlone<T>(
		sandbox: Sandbox,
		read: (attached: Attached, sandbox: Sandbox) => T | Promise<T>,
		limitMs: number,
		unwanted?: AbortSignal,
	): Promise<T> {
		const { version } = sandbox;
		const over = Promise.withResolvers<never>();
		unwanted?.addEventListener("abort", () => over.reject(unwanted.reason));
		let timer: NodeJS.Timeout | undefined;
		try {
			const attached = await Promise.race([sandbox.require(version.name), over.promise]);
			timer = setTimeout(() => over.reject(unfinished(version, limitMs)), limitMs);
			return await Promise.race([read(attached, sandbox), over.promise]);
		} finally {
			clearTimeout(timer);
			await this.#end(sandbox);
		}
	}

	#findMistake(version: JobCode): Promise<string | undefined> {
		const start = (config: BundlesConfig) =>
			this.#runAlone(this.#sandbox(version, "without records", { config }), () => {}, INSPECT_MS);
		return this.#queue.run(undefined, new AbortController().signal, () =>
			findMistake(this.#isolationFor(version.name).config, version.name, start),
		);
	}

	/**
	 * Returns a job's sandbox, whose process starts when it is first required.
	 * @param onEnded called whenever that process has ended
	 */
	sandboxFor(jobId: string, version: JobCode, onEnded?: (words: LastWords) => void): Sandbox {
		return this.#byJob.getOrInsertComputed(jobId, () =>
			this.#sandbox(version, `in job ${jobId.slice(0, 12)}`, { onEnded }),
		);
	}

	running(jobId: string): Sandbox | undefined {
		return this.#byJob.get(jobId);
	}

	isAttached(name: string): boolean {
		return [...this.#byJob.values()].some(
			(one) => one.version.name === name && one.of(name).attached !== undefined,
		);
	}

	/** Returns a text that changes when a trainer's file of records does, or the entries of its folder. */
	async recordsStamp(name: string): Promise<string | undefined> {
		const path = this.#options.config?.records[name];
		// The start of the code reports a missing path.
		const status = path === undefined ? undefined : await stat(path, { bigint: true }).catch(() => undefined);
		return status && [status.dev, status.ino, status.size, status.ctimeNs].join();
	}

	/** Returns when the earliest of a trainer's processes that are still loading was started. */
	loadingSince(name: string): Date | undefined {
		const starts = [...this.#sandboxes].flatMap((sandbox) => sandbox.delayOf(name).loadingSince ?? []);
		return starts.sort((a, b) => a.getTime() - b.getTime())[0];
	}

	/** Stops a job's process, whose scratch folder ends with it. */
	async forget(jobId: string): Promise<void> {
		const sandbox = this.#byJob.get(jobId);
		this.#byJob.delete(jobId);
		if (sandbox !== undefined) await this.#end(sandbox, true);
	}

	/** Withdraws all approvals of a trainer's code, and stops its processes. */
	async revoke(name: string, caller: Caller | undefined): Promise<void> {
		await this.versions.revoke(name, caller);
		for (const [jobId, { version }] of this.#byJob) if (version.name === name) this.#byJob.delete(jobId);
		const own = [...this.#sandboxes].filter(({ version }) => version.name === name);
		await Promise.all(own.map((sandbox) => this.#end(sandbox)));
	}

	logOf(name: string): TrainerLog {
		const path = join(this.#options.directory, TRAINERS_FOLDER, `${name}.log`);
		return this.#logs.getOrInsertComputed(name, () => new TrainerLog(path));
	}

	/** Deletes the output of all trainers, also of removed ones. Stops first the processes that serve no job. */
	async eraseLogs(): Promise<void> {
		const serving = new Set(this.#byJob.values());
		await Promise.all([...this.#sandboxes].filter((one) => !serving.has(one)).map((one) => this.#end(one)));

		const folder = join(this.#options.directory, TRAINERS_FOLDER);
		const files = existsSync(folder) ? await readdir(folder) : [];
		for (const name of files.flatMap((file) => /^(.+)\.log(\.1|\.next)?$/.exec(file)?.[1] ?? []))
			await this.logOf(name).erase();
	}

	/** @throws AlthingError `policy.bundles`, `rpc.stopping` */
	#isolationFor(name: string): IsolationOptions {
		if (this.#isStopped)
			throw new AlthingError("rpc.stopping", "The node is shutting down and cannot start code.");
		const refusal = this.refusal(name);
		if (refusal !== undefined) throw refusal;
		return { ...this.#options, config: this.#options.config! };
	}

	#sandbox(
		version: JobCode,
		purpose: string,
		more: Partial<Pick<SandboxOptions, "config" | "onEnded">> = {},
	): Sandbox {
		const approved = async () => {
			const bundle = await this.versions.approved(version);
			if (bundle === undefined) throw notApproved(version);
			return bundle;
		};
		const output = this.logOf(version.name);
		const sandbox = new Sandbox({
			...this.#options,
			...this.#isolationFor(version.name),
			version,
			purpose,
			approved,
			output,
			...more,
		});
		this.#sandboxes.add(sandbox);
		return sandbox;
	}

	async #end(sandbox: Sandbox, mayFinish = false): Promise<void> {
		await sandbox.end(mayFinish);
		this.#sandboxes.delete(sandbox);
	}
}

function unfinished({ name }: JobCode, limitMs: number): AlthingError {
	const message = `the code of trainer ${name} did not finish within ${limitMs / 1000} s, and was stopped; the operator can see its output with \`althing trainer log ${name}\``;
	return new AlthingError("trainer.silent", message, { trainer: name });
}

export function notWanted({ name }: JobCode): AlthingError {
	const message = `the job was decided or has ended while the code of trainer ${name} was loading. \`althing job show JOB\` gives its state`;
	return new AlthingError("job.decided", message);
}

function keyOf({ name, code }: JobCode): string {
	return `${name}/${code}`;
}

/** Starts `work` for a version, or joins the one that is under way. */
function shareWork<T>(
	underWay: Map<string, Promise<T>>,
	version: JobCode,
	work: () => Promise<T>,
): Promise<T> {
	const key = keyOf(version);
	return underWay.getOrInsertComputed(key, () => work().finally(() => underWay.delete(key)));
}

/** @param request the id under which the version waits, if it does */
export function notApproved({ name, code }: JobCode, request?: string): AlthingError {
	const what = `version ${code.slice(0, 12)} of trainer ${name} needs a person's approval at this organization`;
	if (request === undefined)
		return new AlthingError(
			"trainer.not_approved",
			`${what}. Review it in \`althing inbox\`, or submit it with --code`,
			{
				code,
			},
		);
	return new AlthingError(
		"trainer.needs_approval",
		`${what}. A privacy officer can review it in \`althing inbox\` and approve it with \`althing trainer approve ${request.slice(0, 12)}\``,
		{ code, request },
	);
}
