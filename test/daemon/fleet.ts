/**
 * Whole nodes: real processes on loopback, or simulated ones for the tests in test/simulated.
 *
 * ```ts
 * const fleet = await Fleet.start(3);
 * await fleet.found();                       // node 0 founds, the others join
 * await fleet.addDigits();                   // an interleaved third of the digits each
 * const job = await fleet.node(0).call("job.submit", { spec: digitsJob({ rounds: 4 }) });
 * await fleet.node(1).untilCompleted(job.id);
 * await fleet.end();
 * ```
 *
 * Nothing here sleeps: what a test waits for is checked again at every event that the
 * node's own event stream brings, until a deadline.
 */
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { type IncomingMessage, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { stringify } from "yaml";
import { WEAK_PASSPHRASE_COST_FOR_TESTS } from "../../crypto/primitives/passphraseEncryption.ts";
import type { NodeEvent } from "../../node/api/call.ts";
import { JOB_ROUND_EVENT, JOB_STAGE_EVENT } from "../../node/api/eventTypes.ts";
import type { FederationView } from "../../node/api/federation/membership.ts";
import type { JobDetail, JobState } from "../../node/api/jobs/jobs.ts";
import { addDataset } from "../../node/cli/data/addDataset.ts";
import { INITIAL_TECHNIQUES, UNWRITTEN_TECHNIQUES } from "../../node/config/techniques.ts";
import { loadCatalogDataset } from "../../node/data/catalogRecords.ts";
import { createKeystore } from "../../node/keystore/keystore.ts";
import { freePort } from "../../node/network/freePort.ts";
import type { RpcClient } from "../../node/rpc/client.ts";
import { defaultLimits } from "../../node/rpc/limits.ts";
import type { MethodName, ParamsOf, ResultOf } from "../../node/rpc/methods/index.ts";
import { letTimePass } from "../eventually.ts";
import { after, connect, type Launched, launch, readClock, runOn, waitFor } from "../machines.ts";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
/** What nodes that were stopped have compiled: the next ones start with a fifth less work. */
const COMPILED = join(ROOT, "reports/compiled");
const PASSPHRASE = "a passphrase for tests";
/** Far above what anything here takes, even on a busy machine with two cores. */
const DEADLINE_MS = 60_000;
/** Calls keep to this pace, and leave the rest of the token's rate limit to commands. Simulated rounds outrun that limit. */
const CALL_INTERVAL_MS = 1250 / defaultLimits.rate.perSecond;
const CALL_BURST = 0.7 * defaultLimits.rate.burst;
const ROUND_EVENTS: readonly string[] = [JOB_STAGE_EVENT, JOB_ROUND_EVENT, "job.coordinator"];

type Json = Record<string, unknown>;
type LogLine = Json & { msg?: string };

export interface Ended {
	readonly code: number | null;
	readonly signal: NodeJS.Signals | null;
	readonly stderr: string;
}

interface StartOptions {
	readonly passphraseFile?: string;
	readonly preload?: string | undefined;
}

/** Node configuration on top of the fixture's own. */
export interface NodeSettings {
	readonly organization?: string;
	readonly characteristics?: Json;
	readonly policy?: Json;
	readonly budgets?: Json;
	readonly jobs?: Json;
	readonly data?: Json;
	readonly bundles?: Json | undefined;
	readonly trainers?: Json | undefined;
	readonly network?: Json;
	readonly health?: Json;
	readonly dashboard?: Json | undefined;
	/** A module that is loaded into the process and its threads before anything else: to make it misbehave. */
	readonly preload?: string;
	/** The `althing.mjs` to run, instead of this checkout's. */
	readonly program?: string;
	/** A command that replaces itself with the one in its arguments, such as `nsenter`. */
	readonly launcher?: readonly string[];
}

export class FleetNode {
	readonly organization: string;
	readonly directory: string;
	readonly passphraseFile: string;
	readonly events: NodeEvent[] = [];
	readonly #wake = new Set<() => void>();
	readonly #wakeOnChange = new Set<() => void>();
	readonly #wakeOnLog = new Set<() => void>();
	readonly #log: LogLine[] = [];
	#client: RpcClient | undefined;
	#child: Launched | undefined;
	#ended: Promise<Ended> | undefined;
	#following = new AbortController();
	#peer = "";
	#port = 0;
	#nextCallMs = 0;
	#preload: string | undefined;
	#program: string | undefined;
	readonly #launcher: readonly string[] | undefined;

	constructor(
		directory: string,
		organization: string,
		settings: Pick<NodeSettings, "preload" | "program" | "launcher"> = {},
	) {
		this.directory = directory;
		this.organization = organization;
		this.#preload = settings.preload;
		this.#program = settings.program;
		this.#launcher = settings.launcher;
		this.passphraseFile = join(directory, "..", "passphrase");
	}

	/** A data directory with weakly sealed keys and a configuration with a free port of its own. */
	static async prepare(base: string, name: string, settings: NodeSettings = {}): Promise<FleetNode> {
		const node = new FleetNode(join(base, name), settings.organization ?? `Organization ${name}`, settings);
		await mkdir(node.directory, { recursive: true, mode: 0o700 });
		await writeFile(node.passphraseFile, `${PASSPHRASE}\n`, { mode: 0o600 });
		const keystore = {
			directory: node.directory,
			passphrase: PASSPHRASE,
			cost: WEAK_PASSPHRASE_COST_FOR_TESTS,
		};
		const { peer } = await runOn(node.directory, () => createKeystore(keystore));
		node.#peer = peer;
		node.#port = await runOn(node.directory, freePort);
		await node.configure(settings);
		return node;
	}

	async configure(settings: NodeSettings): Promise<void> {
		const configuration = {
			organization: { name: this.organization, characteristics: settings.characteristics ?? {} },
			network: { listen: [`/ip4/127.0.0.1/tcp/${this.#port}`], ...settings.network },
			health: { port: 0, ...settings.health },
			policy: {
				// Another program may be an earlier release, which refuses the names that it does not know.
				techniques: this.#program === undefined ? INITIAL_TECHNIQUES : [...UNWRITTEN_TECHNIQUES, "study"],
				autoApproveJobs: true,
				exactDisclosures: "allow",
				autoApproveMembers: true,
				maximumDelta: 1e-5,
				...settings.policy,
			},
			...(settings.budgets === undefined ? {} : { budgets: settings.budgets }),
			...(settings.jobs === undefined ? {} : { jobs: settings.jobs }),
			data: settings.data,
			bundles: settings.bundles,
			trainers: settings.trainers,
			dashboard: settings.dashboard,
			log: { level: "info" },
		};
		await writeFile(join(this.directory, "node.yaml"), stringify(configuration), { mode: 0o600 });
	}

	get peer(): string {
		return this.#peer;
	}

	/** The lines since the last start. */
	get log(): readonly LogLine[] {
		return this.#log;
	}

	get port(): number {
		return this.#port;
	}

	get healthPort(): number {
		const line = this.#log.findLast(({ msg }) => msg === "health endpoints");
		return Number(line?.port ?? 0);
	}

	get client(): RpcClient {
		if (this.#client === undefined) throw new Error(`${this.organization} has not been started`);
		return this.#client;
	}

	/** Starts the process and resolves once it serves its admin RPC; rejects with its output when it ends instead. */
	async start(options: StartOptions = {}): Promise<void> {
		const ended = this.#launch(options);
		const isRunning = () => this.#log.find(({ msg }) => msg === "althing is running");
		let early: Ended | undefined;
		void ended.then((outcome) => {
			early = outcome;
			for (const wake of this.#wakeOnLog) wake();
		});
		await this.until("the start", () => early ?? isRunning(), this.#wakeOnLog);
		if (early !== undefined)
			throw new Error(`${this.organization} ended with ${early.code}: ${early.stderr}`);
		this.#client = this.connect((await readFile(join(this.directory, "admin.token"), "utf8")).trim());
		this.events.length = 0;
		void this.#follow(this.#client);
	}

	/** Returns a client with another token. */
	connect(token: string, user?: string): RpcClient {
		return connect(this.directory, token, user);
	}

	/** Starts the process only; for nodes that are expected to refuse. */
	launch(options: StartOptions = {}): Promise<Ended> {
		return waitFor(this.#launch(options));
	}

	#launch({ preload = this.#preload, passphraseFile = this.passphraseFile }: StartOptions): Promise<Ended> {
		this.#log.length = 0;
		let stderr = "";
		let unread = "";
		this.#child = launch(["--data-dir", this.directory, "start", "--passphrase-file", passphraseFile], {
			env: { PATH: process.env.PATH ?? "", HOME: "/nonexistent", NODE_COMPILE_CACHE: COMPILED },
			preload,
			program: this.#program,
			launcher: this.#launcher,
			onOutput: (stream, text) => {
				if (stream === "stdout") return;
				stderr += text;
				const lines = (unread + text).split("\n");
				unread = lines.pop()!;
				for (const line of lines) this.#readLogLine(line);
			},
		});
		this.#ended = this.#child.ended.then((outcome) => ({ ...outcome, stderr }));
		return this.#ended;
	}

	#readLogLine(line: string): void {
		try {
			this.#log.push(JSON.parse(line) as LogLine);
		} catch {
			return;
		}
		for (const wake of this.#wakeOnLog) wake();
	}

	/** Freezes the process for the time of `act`. Its links stay up, so the others wait for it. */
	async frozenWhile<T>(act: () => Promise<T>): Promise<T> {
		// A client gives up on an event stream that is silent for a minute.
		this.#following.abort();
		this.#child?.signal("SIGSTOP");
		try {
			return await act();
		} finally {
			if (this.#child?.signal("SIGCONT")) void this.#follow(this.client);
		}
	}

	get isRunning(): boolean {
		return this.#child !== undefined;
	}

	/** Sends a signal that a preloaded module handles. */
	send(signal: NodeJS.Signals): void {
		this.#child?.signal(signal);
	}

	/** `kill -9`. */
	async kill(): Promise<void> {
		await this.#signal("SIGKILL");
	}

	/** SIGTERM; resolves when the process has ended. */
	async stop(): Promise<Ended> {
		return this.#signal("SIGTERM");
	}

	async #signal(name: NodeJS.Signals): Promise<Ended> {
		const ended = this.#ended;
		if (this.#child === undefined || ended === undefined) return { code: null, signal: null, stderr: "" };
		this.#following.abort();
		this.#child.signal(name);
		const outcome = await waitFor(ended);
		this.#child = undefined;
		return outcome;
	}

	async call<Name extends MethodName>(name: Name, params: ParamsOf<Name>): Promise<ResultOf<Name>> {
		const nowMs = readClock();
		this.#nextCallMs = Math.max(this.#nextCallMs, nowMs - CALL_BURST * CALL_INTERVAL_MS) + CALL_INTERVAL_MS;
		const pauseMs = this.#nextCallMs - nowMs;
		if (pauseMs > 0) await letTimePass(pauseMs);
		return this.client.call(name, params);
	}

	/** Events of this run of the process, oldest first. */
	eventsOf(type: string, job?: string): NodeEvent[] {
		return this.events.filter((event) => event.type === type && (job === undefined || event.job === job));
	}

	/** Resolves with `look`'s first defined answer; asked now and after every event (`on`: or log line). */
	async until<T>(
		what: string,
		look: () => T | undefined | Promise<T | undefined>,
		on: Set<() => void> = this.#wake,
		limitMs = DEADLINE_MS,
	): Promise<T> {
		const deadline = readClock() + limitMs;
		for (;;) {
			let cancel = () => {};
			const woken = Promise.withResolvers<boolean>();
			const wake = () => woken.resolve(true);
			on.add(wake);
			try {
				const found = await look();
				if (found !== undefined) return found;
				cancel = after(Math.max(0, deadline - readClock()), () => woken.resolve(false));
				if (!(await waitFor(woken.promise))) {
					const tail = this.#log.slice(-12).map((line) => JSON.stringify(line).slice(0, 240));
					throw new Error(`${this.organization}: not in time: ${what}\n${tail.join("\n")}`);
				}
			} finally {
				on.delete(wake);
				cancel();
			}
		}
	}

	untilLogged(matches: (line: LogLine) => boolean): Promise<LogLine> {
		return this.until("a log line", () => this.#log.find(matches), this.#wakeOnLog);
	}

	untilEvent(type: string, matches: (event: NodeEvent) => boolean = () => true): Promise<NodeEvent> {
		return this.until(`event ${type}`, () =>
			this.events.find((event) => event.type === type && matches(event)),
		);
	}

	/** Waits until the job looks as wanted at this node; a job not known yet is waited for. */
	async untilJob(
		job: string,
		wanted: (detail: JobDetail) => boolean,
		on = this.#wake,
		limitMs = DEADLINE_MS,
	): Promise<JobDetail> {
		let last: JobDetail | undefined;
		try {
			return await this.until(
				"the job",
				async () => {
					last = await this.call("job.show", { job }).catch((error: { code?: string }) => {
						if (error.code === "job.not_found" || error.code === "federation.not_member") return undefined;
						throw error;
					});
					return last !== undefined && wanted(last) ? last : undefined;
				},
				on,
				limitMs,
			);
		} catch (error) {
			const seen = last && { state: last.state, reason: last.reason, round: last.round };
			throw new Error(`${(error as Error).message}\njob here: ${JSON.stringify(seen)}`, { cause: error });
		}
	}

	/** Does not look at each step of a round, which would add a third to the node's work. */
	untilState(job: string, states: readonly JobState[], limitMs = DEADLINE_MS): Promise<JobDetail> {
		return this.untilJob(job, ({ state }) => states.includes(state), this.#wakeOnChange, limitMs);
	}

	untilCompleted(job: string, limitMs = DEADLINE_MS): Promise<JobDetail> {
		return this.untilState(job, ["completed"], limitMs);
	}

	untilFederation(what: string, wanted: (view: FederationView) => boolean): Promise<FederationView> {
		return this.until(what, async () => {
			const view = await this.call("federation.show", {}).catch((error: { code?: string }) => {
				if (error.code === "federation.none") return undefined;
				throw error;
			});
			return view !== undefined && wanted(view) ? view : undefined;
		});
	}

	/** Hash of the job's latest model here. */
	async modelHash(job: string): Promise<string> {
		return (await this.call("model.show", { job })).hash;
	}

	health(path: string): Promise<{ status: number; body: string }> {
		return runOn(this.directory, async () => {
			const response = await new Promise<IncomingMessage>((resolve, reject) => {
				request({ host: "127.0.0.1", port: this.healthPort, path, agent: false }, resolve)
					.on("error", reject)
					.end();
			});
			return { status: response.statusCode ?? 0, body: await text(response) };
		});
	}

	/** Collects the events that follow the last one in {@link events}. */
	async #follow(client: RpcClient): Promise<void> {
		this.#following = new AbortController();
		const { signal } = this.#following;
		try {
			for await (const event of client.events({ after: this.events.at(-1)?.id ?? 0, signal })) {
				this.events.push(event);
				this.#notify(event);
			}
		} catch (error) {
			if (signal.aborted) return;

			// The connection breaks before the process is known to have ended.
			const ended = await Promise.race([this.#ended, sleep(5000, undefined, { ref: false })]);
			if (ended === undefined) throw error;
			if (ended.signal === null) return;
			const tail = ended.stderr.trimEnd().split("\n").slice(-20).join("\n");
			throw new Error(`${this.organization} ended with ${ended.signal ?? ended.code}:\n${tail}`);
		}
	}

	#notify({ type }: NodeEvent): void {
		for (const wake of this.#wake) wake();
		if (!ROUND_EVENTS.includes(type)) for (const wake of this.#wakeOnChange) wake();
	}
}

export class Fleet {
	readonly base: string;
	readonly nodes: FleetNode[] = [];
	readonly passphrase = PASSPHRASE;

	private constructor(base: string) {
		this.base = base;
	}

	/** Starts `count` nodes; `settings` may differ from node to node. */
	static async start(count: number, settings: (index: number) => NodeSettings = () => ({})): Promise<Fleet> {
		const fleet = await Fleet.empty();
		try {
			await Promise.all(Array.from({ length: count }, (_, index) => fleet.add(settings(index))));
			await Promise.all(fleet.nodes.map((node) => node.start()));
			return fleet;
		} catch (error) {
			// Nobody else can: the caller never gets it.
			await fleet.end();
			throw error;
		}
	}

	static async empty(): Promise<Fleet> {
		return new Fleet(await mkdtemp(join(tmpdir(), "althing-fleet-")));
	}

	/** Prepares one more node; it is not started. */
	async add(settings: NodeSettings = {}): Promise<FleetNode> {
		const index = this.nodes.length;
		const placeholder = new FleetNode(join(this.base, `n${index}`), "");
		this.nodes.push(placeholder);
		const node = await FleetNode.prepare(this.base, `n${index}`, settings);
		this.nodes[index] = node;
		return node;
	}

	node(index: number): FleetNode {
		const node = this.nodes[index];
		if (node === undefined) throw new Error(`there is no node ${index}`);
		return node;
	}

	/** Node 0 founds a federation, the others join by ticket; resolves when all are connected to all. */
	async found(rules: Json = {}, members: readonly FleetNode[] = this.nodes): Promise<void> {
		const [founder, ...others] = members;
		if (founder === undefined) throw new Error("nobody founds");
		await founder.call("federation.create", { name: "fleet", rules });
		for (const node of others) await this.join(founder, node);
		await this.connected(members);
	}

	/** Invites and asks to join; returns the ticket. */
	async join(inviter: FleetNode, node: FleetNode): Promise<string> {
		const { ticket } = await inviter.call("federation.invite", { organization: node.organization });
		await node.call("federation.join", { ticket });
		return ticket;
	}

	/** Resolves when each of these nodes sees each other as a connected member, and nobody else, and has confirmed that. */
	async connected(members: readonly FleetNode[] = this.nodes): Promise<void> {
		await Promise.all(
			members.map(async (node) => {
				const { charterHash, unconfirmed } = await node.untilFederation(
					`${members.length} connected members`,
					(view) =>
						view.members.length === members.length && view.members.every(({ connected }) => connected),
				);
				if (unconfirmed) await node.call("federation.confirm", { charterHash });
			}),
		);
	}

	/** Gives every node its slice of the digits, one record in `nodes.length`. */
	async addDigits(nodes: readonly FleetNode[] = this.nodes): Promise<void> {
		await Promise.all(
			nodes.map(async (node, index) => {
				const path = join(node.directory, "digits.csv");
				await writeFile(path, digitsSlice(index, nodes.length));
				await addDataset(node.client, { name: "digits-8x8", path, description: "digits-8x8" });
			}),
		);
	}

	/** Starts a node while the others stand still: a start takes as long as dozens of rounds, and their job is to last. */
	startInMidJob(node: FleetNode): Promise<void> {
		const freeze = ([next, ...rest]: readonly FleetNode[]): Promise<void> =>
			next === undefined ? node.start() : next.frozenWhile(() => freeze(rest));
		return freeze(this.nodes.filter((other) => other !== node));
	}

	/** Ends what still runs and removes the directories. */
	async end(): Promise<void> {
		await Promise.all(this.nodes.map((node) => node.kill()));
		await rm(this.base, { recursive: true, force: true });
		// Whatever a test does to its nodes, none of them lies about its messages.
		const [dispute] = this.nodes.flatMap((node) => node.eventsOf("audit.disputed"));
		if (dispute !== undefined) throw new Error(`a false alarm: ${dispute.data.message}`);
	}
}

const digits = await loadCatalogDataset("digits-8x8", join(ROOT, "data"));

/** Every `count`th row of the shipped digits, from row `index` on, as a CSV file. */
export function digitsSlice(index: number, count: number): string {
	const width = digits.columns.length;
	const lines = [[...digits.columns, "digit"].join(",")];
	for (let row = index; row < digits.rows; row += count) {
		const features = digits.features.subarray(row * width, (row + 1) * width);
		lines.push([...features, digits.labelNames?.[digits.labels[row] ?? 0]].join(","));
	}
	return `${lines.join("\n")}\n`;
}

/** A short private job on the digits. */
export function digitsJob(
	options: { name?: string; rounds?: number; epsilon?: number; set?: string; phaseTimeoutMs?: number } = {},
): Json {
	const { name = "digits", rounds = 4, epsilon = 6, set = "digits-8x8", phaseTimeoutMs = 1000 } = options;
	return {
		name,
		technique: "federated_learning",
		data: { set },
		model: { kind: "softmax_regression" },
		training: { algorithm: "fedsgd", rounds, serverLearningRate: 2, momentum: 0.5, expectedBatch: 600 },
		privacy: {
			mechanism: "distributed_gaussian",
			epsilon,
			delta: 1e-6,
			samplingRate: 0.4,
			clippingNorm: 1,
		},
		aggregation: { phaseTimeoutMs },
	};
}
