/** Handle of the Python process that connects the node to Ray. Only sealed boxes pass through it. */
import { type ChildProcessByStdio, spawn } from "node:child_process";
import type { Readable, Writable } from "node:stream";
import { fileURLToPath } from "node:url";
import { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import { passEnded } from "#src/data/cancellation.ts";
import type { RayConfig } from "../../config/ray.ts";
import { framesOf, malformed, writeFrame } from "./frames.ts";
import { type Fault, faultSchema } from "./messages.ts";

/** The driver reports the workers every five seconds, so a silent one has lost the cluster. */
const SILENCE_MS = 120_000;
/** Long enough for an autoscaler to start a machine. */
const WITHOUT_WORKERS_MS = 600_000;
/** A driver that has not exited by then is killed. */
const EXIT_MS = 3_000;
/** The node's other variables may hold its secrets. */
const INHERITED = /^(PATH|HOME|TMPDIR|LANG|LD_LIBRARY_PATH|PYTHON.*|RAY_.*)$/;

/** Unauthenticated text, used in messages only. */
const label = z.string().transform((text) => text.replace(/[^!-~]+/g, " ").slice(0, 400));
const workerSchema = z.object({ id: z.hex(), host: label, cpus: z.number().min(1) });
const headerSchema = z.discriminatedUnion("kind", [
	z.object({ kind: z.literal("workers"), workers: z.array(workerSchema) }),
	z.object({ kind: z.literal("answer"), id: z.int(), host: label, fault: faultSchema.optional() }),
	z.object({ kind: z.literal("failed"), reason: label }),
]);

/** A machine of the cluster that has CPUs for tasks. */
export type ClusterWorker = z.infer<typeof workerSchema>;

export interface Reply {
	readonly host: string;
	readonly fault?: Fault | undefined;
	readonly box: Uint8Array;
}

/** Once it has ended, calls reject with the reason: `cluster.unreachable`, `cluster.protocol` or `data.pass_ended`. */
export interface Driver {
	readonly hasEnded: boolean;
	/** Waits for the connection. */
	workers(): Promise<readonly ClusterWorker[]>;
	/**
	 * @param signal cancels the task, which then rejects with `data.pass_ended`
	 * @param worker the id of the only worker that may run it
	 */
	run(box: Uint8Array, signal: AbortSignal, worker?: string): Promise<Reply>;
	/** Resolves when the process has exited. */
	close(): Promise<void>;
}

export class RayDriver implements Driver {
	readonly #address: string;
	readonly #child: ChildProcessByStdio<Writable, Readable, null>;
	readonly #exit: Promise<unknown>;
	readonly #waiting = new Map<number, PromiseWithResolvers<Reply>>();
	readonly #connected = Promise.withResolvers<void>();
	readonly #silence = setTimeout(() => this.#lose("it has not answered for two minutes"), SILENCE_MS);
	readonly #vacancy = setTimeout(
		() => this.#lose("it has had no worker for ten minutes"),
		WITHOUT_WORKERS_MS,
	);
	#workers: readonly ClusterWorker[] = [];
	#nextId = 1;
	#ended: unknown;

	constructor({ address, python }: Pick<RayConfig, "address" | "python">) {
		this.#address = address;
		const script = fileURLToPath(new URL("./rayDriver.py", import.meta.url));
		const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => INHERITED.test(name)));
		this.#child = spawn(python, [script, address], { env, stdio: ["pipe", "pipe", "ignore"] });
		this.#exit = new Promise((resolve) => this.#child.once("exit", resolve).once("error", resolve));
		this.#child.on("error", () => this.#lose(`${python} cannot be started`));
		// The end of its output reports a driver that is gone.
		this.#child.stdin.on("error", () => {});
		this.#listen().catch((error: unknown) => this.#end(error));
	}

	get hasEnded(): boolean {
		return this.#ended !== undefined;
	}

	async workers(): Promise<readonly ClusterWorker[]> {
		await this.#connected.promise;
		if (this.hasEnded) throw this.#ended;
		return this.#workers;
	}

	async run(box: Uint8Array, signal: AbortSignal, worker?: string): Promise<Reply> {
		if (this.hasEnded) throw this.#ended;
		if (signal.aborted) throw passEnded("the dataset");
		const id = this.#nextId++;
		const reply = Promise.withResolvers<Reply>();
		const cancel = () => {
			writeFrame(this.#child.stdin, { kind: "cancel", id });
			reply.reject(passEnded("the dataset"));
		};
		this.#waiting.set(id, reply);
		signal.addEventListener("abort", cancel);
		writeFrame(this.#child.stdin, { kind: "run", id, worker }, box);
		return reply.promise.finally(() => {
			this.#waiting.delete(id);
			signal.removeEventListener("abort", cancel);
		});
	}

	async close(): Promise<void> {
		this.#end(passEnded("the dataset"));
		await this.#exit;
	}

	async #listen(): Promise<void> {
		for await (const { header, body } of framesOf(this.#child.stdout)) {
			const message = headerSchema.safeParse(header).data;
			if (message === undefined) throw malformed();
			this.#silence.refresh();
			if (message.kind === "failed") this.#lose(message.reason.replace(/[. ]+$/, ""));
			else if (message.kind === "answer") this.#waiting.get(message.id)?.resolve({ ...message, box: body });
			else {
				this.#workers = message.workers;
				if (message.workers.length > 0 || this.#waiting.size === 0) this.#vacancy.refresh();
				this.#connected.resolve();
			}
		}
		this.#lose("its driver has ended");
	}

	#lose(reason: string): void {
		this.#end(
			new AlthingError(
				"cluster.unreachable",
				`Cannot use the Ray cluster at ${this.#address}: ${reason}. Check the cluster and \`data.ray\` in node.yaml, or remove that setting to read the data on this machine.`,
			),
		);
	}

	#end(error: unknown): void {
		if (this.hasEnded) return;
		this.#ended = error;
		clearTimeout(this.#silence);
		clearTimeout(this.#vacancy);
		this.#connected.resolve();
		for (const { reject } of this.#waiting.values()) reject(error);
		this.#child.stdin.end();
		const late = setTimeout(() => this.#child.kill("SIGKILL"), EXIT_MS);
		void this.#exit.then(() => clearTimeout(late));
	}
}
