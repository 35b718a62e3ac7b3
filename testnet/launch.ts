/**
 * `npm run testnet`: runs a federation on one machine. It trains a model with differential privacy while
 * nodes are killed and restarted, or runs another kind of job. Each organization is a separate process with
 * the real daemon and admin RPC.
 */

import { once } from "node:events";
import { readdirSync, rmSync } from "node:fs";
import { mkdir, mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { AlthingError, hasCode } from "../crypto/error.ts";
import { exitCodeOf } from "../node/cli/common/exitCodes.ts";
import { addDataset } from "../node/cli/data/addDataset.ts";
import type { MockRun } from "../node/cli/jobs/mockRun.ts";
import { resolveSpecification } from "../src/catalog/specification.ts";
import { codeAt, FeatureEncoder } from "../src/data/features/featureEncoder.ts";
import { quoteForShell } from "../src/shell.ts";
import { isTreeJob } from "../src/techniques/trees/job/treeKinds.ts";
import { answered } from "./answers.ts";
import { attackingModule } from "./attacks/attackingModule.ts";
import { attackOf } from "./attacks/nodeAttacks.ts";
import { Daemon } from "./daemon.ts";
import { type DataSlices, type RecordFile, recordFiles, sliceDataset } from "./dataSlices.ts";
import { until, untilAborted } from "./deadline.ts";
import { coordinatorOf, EventFeed, endOf, inputPhaseOf } from "./eventFeed.ts";
import { approveFlaggedStudies } from "./flaggedStudies.ts";
import { foundFederation, linkedUp } from "./founding.ts";
import { isGossip, type TestnetJob, type TrainingJob, testnetJob } from "./job.ts";
import { parseOptions, type TestnetOptions, USAGE } from "./options.ts";
import { foundOrganizations, writeConfiguration } from "./organizations.ts";
import { PATIENTS, patientFiles } from "./patients.ts";
import { Progress } from "./progress.ts";
import { mockRehearsal } from "./rehearsal/mock.ts";
import { ownDataRehearsal } from "./rehearsal/ownData.ts";
import { charterOf, type Rehearsal, registerSites, siteFiles } from "./rehearsal/rehearsal.ts";
import { createReporter, type Reporter } from "./reporter.ts";
import { Rounds } from "./rounds.ts";
import {
	dropScenario,
	type Incidents,
	leaderlessScenario,
	type Stage,
	scriptedScenario,
} from "./scenario.ts";
import { type FoundedFor, mayBeDown } from "./sizing.ts";
import { concluded, saySummary } from "./summary.ts";
import { OwnTrainer } from "./trainer/ownTrainer.ts";

const EXIT = { held: 0, failed: 1, usage: 2, interrupted: 130 } as const;
const FREE_PORT = "/ip4/127.0.0.1/tcp/0";
const COMPLETION_TIMEOUT_MS = 60_000;
const DAY_MS = 86_400_000;

/**
 * Runs the testnet.
 * @param mock a job to run on mock rows, whose errors are thrown and not printed
 * @returns the process's exit code
 */
export async function launch(args: readonly string[], mock?: MockRun): Promise<number> {
	let options: TestnetOptions;
	try {
		options = parseOptions(args);
	} catch (error) {
		process.stderr.write(`${error instanceof Error ? error.message : error}\n`);
		return EXIT.usage;
	}
	if (options.help) {
		process.stdout.write(`${USAGE}\n`);
		return EXIT.held;
	}
	const reporter = createReporter(
		options.json,
		mock ? { write: (line) => mock.note(line.trimEnd()) } : process.stdout,
	);
	const stopping = new AbortController();
	const interrupt = () => stopping.abort(new Interrupted());
	for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, interrupt);
	if (options.stopsWithInput) process.stdin.on("close", interrupt).on("end", interrupt).resume();
	const net = new Testnet(options, reporter, stopping);
	// A last resort, in case this process exits without running `finally`.
	process.on("exit", () => net.killNow());
	try {
		return (await net.run(mock)) ? EXIT.held : EXIT.failed;
	} catch (error) {
		const cause: unknown = stopping.signal.aborted ? stopping.signal.reason : error;
		if (cause instanceof Interrupted) {
			reporter.say("interrupted", "Interrupted.", {}, "bad");
			return EXIT.interrupted;
		}
		if (mock !== undefined) throw cause;
		const { code = "testnet.failed", message } =
			cause instanceof AlthingError ? cause : { message: String(cause) };
		net.keepDirectories();
		reporter.say("failed", `The testnet failed: ${message}`, { code, message }, "bad");
		if (net.directory !== undefined)
			reporter.text(
				`The nodes' ${(options.own ?? options.trainer) ? "" : "directories and "}logs were kept in ${net.directory}.`,
			);
		const isUsage = options.own ? exitCodeOf(cause) === EXIT.usage : code === "usage.invalid";
		return isUsage ? EXIT.usage : EXIT.failed;
	} finally {
		if (options.stopsWithInput) process.stdin.destroy();
		await net.close();
	}
}

class Interrupted extends Error {}

/** Poisons the attackers' records, if the attack calls for it. */
function poisonedSlices(slices: DataSlices, { attack, attackers }: TestnetOptions): DataSlices {
	const poison = attack === undefined ? undefined : attackOf(attack).records;
	if (poison === undefined) return slices;
	const { layout } = new FeatureEncoder(slices.description.features);
	const largest = layout.map((part) =>
		part.kind === "scaled" ? codeAt(part, part.bounds[1]) : part.kind === "oneHot" ? part.values : 0,
	);
	const sites = slices.sites.map((site, index) =>
		index < slices.sites.length - attackers ? site : poison(site, (feature) => largest[feature]!),
	);
	return { ...slices, sites };
}

class Testnet {
	readonly #options: TestnetOptions;
	readonly #reporter: Reporter;
	readonly #stopping: AbortController;
	readonly #feeding = new AbortController();
	#daemons: readonly Daemon[] = [];
	#trainer: OwnTrainer | undefined;
	#root: string | undefined;
	#keepsDirectories: boolean;
	/** The organizations' folders that this testnet has created. */
	readonly #homes: string[] = [];
	/** Whether the user's own records may stay on disk after the nodes have stopped. */
	readonly #keepsRecords: boolean;

	constructor(options: TestnetOptions, reporter: Reporter, stopping: AbortController) {
		this.#options = options;
		this.#reporter = reporter;
		this.#stopping = stopping;
		const { own, trainer, keep, directory } = options;
		this.#keepsRecords = own === undefined ? keep || trainer === undefined : keep && directory !== undefined;
		this.#keepsDirectories = keep && this.#keepsRecords;
	}

	get directory(): string | undefined {
		return this.#root;
	}

	/** Keeps the nodes' directories for debugging. */
	keepDirectories(): void {
		this.#keepsDirectories = true;
	}

	get #signal(): AbortSignal {
		return this.#stopping.signal;
	}

	/** @returns whether all checks passed */
	async run(mock: MockRun | undefined): Promise<boolean> {
		const held = await this.#runChosen(mock);
		if (this.#options.keep) await this.#keepRunning();
		return held;
	}

	async #runChosen(mock: MockRun | undefined): Promise<boolean> {
		const options = this.#options;
		const { own, trainer } = options;
		if (mock !== undefined) return await this.#rehearse(mockRehearsal(mock));
		if (own !== undefined) return await this.#rehearse(await ownDataRehearsal(own, options, this.#reporter));
		if (trainer !== undefined) return await this.#runTrainer(await OwnTrainer.open(trainer, options));
		return await this.#runShipped();
	}

	async #rehearse(rehearsal: Rehearsal): Promise<boolean> {
		await this.#startNodes(undefined, siteFiles(rehearsal), rehearsal.set);
		await this.#link(undefined, charterOf(rehearsal));
		await registerSites(rehearsal, this.#daemons);
		return await rehearsal.run(this.#daemons, this.#reporter, this.#signal);
	}

	/** Runs a job on a bundled dataset. */
	async #runShipped(): Promise<boolean> {
		const options = this.#options;
		const job = await testnetJob(options);
		const { set } = job.spec.data;
		if (set === PATIENTS) return await this.#runKeyed(job);
		const slices = poisonedSlices(await sliceDataset(set, options.nodes), options);
		await this.#startNodes(job, recordFiles(slices));
		await Promise.all(
			this.#daemons.map(({ client, organization }) =>
				addDataset(client, { name: set, path: organization.dataFile, description: set }),
			),
		);
		const feed = await this.#federate(job);
		return job.training === undefined
			? await answered(this.#daemons, job, this.#reporter, this.#signal)
			: await this.#train(job, job.training, feed, slices);
	}

	/** Runs a job that matches the organizations' records by key. */
	async #runKeyed(job: TestnetJob): Promise<boolean> {
		const files = await patientFiles(job.spec, job.traits.columns?.(), this.#options.nodes);
		await this.#startNodes(job, files);
		await Promise.all(
			this.#daemons.map(({ client, organization: { dataFile: path } }, index) =>
				addDataset(client, { name: PATIENTS, path, description: files[index]!.description }),
			),
		);
		await this.#federate(job);
		return await answered(this.#daemons, job, this.#reporter, this.#signal);
	}

	/** Trains the user's model with a custom trainer. */
	async #runTrainer(trainer: OwnTrainer): Promise<boolean> {
		this.#trainer = trainer;
		await this.#startNodes(trainer.job, trainer.records);
		const written = await trainer.attach(this.#daemons, this.#reporter, this.#stopping);
		const feed = await this.#federate(trainer.job);
		return await this.#train(trainer.job, written, feed);
	}

	/** Stops every process that this testnet started, and removes its files unless they should be kept. */
	async close(): Promise<void> {
		this.#feeding.abort();
		await this.#trainer?.stop();
		await Promise.all(this.#daemons.map((daemon) => daemon.stop()));
		this.#removeFiles();
	}

	killNow(): void {
		this.#trainer?.killNow();
		for (const daemon of this.#daemons) daemon.killNow();
		this.#removeFiles();
	}

	/** Removes the testnet's files unless they are kept. Of the nodes with the user's records, only logs can be kept. */
	#removeFiles(): void {
		const root = this.#root;
		if (root === undefined || (this.#keepsDirectories && this.#keepsRecords)) return;
		const remove = (path: string) => rmSync(path, { recursive: true, force: true, maxRetries: 3 });
		for (const home of this.#homes.splice(0)) {
			if (!this.#keepsDirectories) remove(home);
			else for (const name of readdirSync(home)) if (!name.endsWith(".log")) remove(join(home, name));
		}
		// A directory that the user named is kept. Only the testnet's files in it are removed.
		if (this.#options.attack !== undefined) remove(join(root, "attackers"));
		if (this.#options.directory === undefined && !this.#keepsDirectories) remove(root);
	}

	async #federate(job: TestnetJob): Promise<EventFeed> {
		const feed = this.#followEvents();
		await this.#link(job, job);
		return feed;
	}

	#followEvents(): EventFeed {
		return new EventFeed(this.#daemons, AbortSignal.any([this.#signal, this.#feeding.signal]));
	}

	/** Creates the federation, waits for its connections and pins the nodes' addresses. */
	async #link(job: TestnetJob | undefined, founded: FoundedFor): Promise<void> {
		await foundFederation(this.#daemons, founded, this.#reporter, this.#signal);
		await linkedUp(this.#daemons, this.#signal);
		await this.#pinAddresses(job);
	}

	/**
	 * @param job undefined if the nodes accept every job
	 * @param records one file per organization
	 */
	async #startNodes(
		job: TestnetJob | undefined,
		records: readonly RecordFile[],
		set = job?.spec.data.set,
	): Promise<void> {
		this.#signal.throwIfAborted();
		const { directory } = this.#options;
		if (directory !== undefined) await mkdir(directory, { recursive: true });
		this.#root = directory === undefined ? await mkdtemp(join(tmpdir(), "althing-")) : resolve(directory);
		this.#reporter.say(
			"testnet.starting",
			`Starting ${records.length} organizations with dataset ${set}, in ${this.#root}`,
			{ nodes: records.length, data: set, directory: this.#root },
		);
		const organizations = await foundOrganizations(this.#root, records, (home) => this.#homes.push(home));
		const died = (error: AlthingError) => this.#stopping.abort(error);
		const { attack, attackers } = this.#options;
		const first = organizations.length - attackers;
		const folder = join(this.#root, "attackers");
		this.#daemons = organizations.map((organization, index) => {
			const ring = { folder, attackers, participants: organizations.length, place: index - first };
			const preload = attack === undefined || index < first ? undefined : attackingModule(attack, ring);
			return new Daemon(organization, died, { preload });
		});
		for (const { attacks, name } of this.#daemons)
			if (attacks)
				this.#reporter.say(
					"node.attacks",
					`  ${name} will ATTACK the federation: ${attack}`,
					{ organization: name, attack },
					"bad",
				);
		await Promise.all(
			this.#daemons.map(async (daemon, index) => {
				await writeConfiguration(daemon.organization, job, { listen: FREE_PORT, bootstrap: [] });
				await daemon.start(this.#signal);
				// Print nothing after "Interrupted".
				this.#signal.throwIfAborted();
				this.#reporter.say(
					"node.started",
					`  ${daemon.name.padEnd(30)} ${daemon.peer.slice(-8)}  ${records[index]!.summary}`,
					{ organization: daemon.name, peer: daemon.peer, rows: daemon.organization.rows },
				);
			}),
		);
	}

	/**
	 * Writes each node's port and the founder's bootstrap address to its configuration, so that they survive a
	 * restart.
	 */
	async #pinAddresses(job: TestnetJob | undefined): Promise<void> {
		const addresses = await Promise.all(
			this.#daemons.map(async (daemon) => {
				const { addresses: own } = await daemon.client.call("node.status", {});
				const address = own.find((text) => text.includes("/tcp/"));
				if (address !== undefined) return address;
				throw new AlthingError("testnet.no_address", `${daemon.name} listens on no TCP address.`);
			}),
		);
		const [bootstrap = ""] = addresses;
		await Promise.all(
			this.#daemons.map((daemon, index) =>
				writeConfiguration(daemon.organization, job, {
					listen: addresses[index]!.replace(/\/p2p\/.*$/, ""),
					bootstrap: index === 0 ? [] : [bootstrap],
				}),
			),
		);
	}

	/**
	 * @param written a complete job, or that of an app, which the node completes
	 * @param slices the partition of a bundled dataset, used to test the model
	 */
	async #train(founded: TestnetJob, written: object, feed: EventFeed, slices?: DataSlices): Promise<boolean> {
		const reporter = this.#reporter;
		const daemons = this.#daemons;
		const app = this.#trainer?.app;
		const [submitter] = daemons as [Daemon];
		approveFlaggedStudies(feed, reporter);
		const { id: job, cannotRun } = await submitter.client.call("job.submit", { spec: { ...written } });
		if (cannotRun !== undefined) throw new AlthingError(cannotRun.code, cannotRun.message);
		const spec = (app ? (await submitter.client.call("job.show", { job })).spec : written) as TrainingJob;
		const plannedRounds = spec.training.rounds;
		const progress = new Progress(daemons, plannedRounds, reporter, app !== undefined);
		// A project's round takes as long as it takes.
		const timed = app
			? { ...spec, aggregation: { ...spec.aggregation, contributionTimeoutMs: DAY_MS } }
			: spec;
		reporter.say(
			"job.submitted",
			`${submitter.name} submitted job ${spec.name} (${job.slice(0, 12)}): ${plannedRounds} rounds${
				spec.privacy.mechanism === "none"
					? ""
					: `, epsilon ${spec.privacy.epsilon}, delta ${spec.privacy.delta}`
			}`,
			{ organization: submitter.name, job, name: spec.name, rounds: plannedRounds },
		);
		if (!isTreeJob(spec) && spec.training.serverStep !== undefined) {
			const notice =
				"Each round of the project takes two Althing rounds: one for training, and one for the server step and evaluation.";
			reporter.say("notice", notice, { notice }, "faint");
		}
		let latest: ReturnType<typeof coordinatorOf>;
		let secondsToFirstRound: number | undefined;
		const inputPhases = new Set<{ from: number; resolve: (round: number) => void }>();
		const rounds = new Rounds(feed, job, timed, this.#signal, (_, report) => {
			if (secondsToFirstRound === undefined) {
				secondsToFirstRound = performance.now() / 1000;
				reporter.say(
					"round.first",
					`First aggregated round ${secondsToFirstRound.toFixed(1)} s after the start`,
					{ seconds: secondsToFirstRound },
					"faint",
				);
			}
			if (report.round >= plannedRounds) this.#trainer?.expectEnd();
			progress.report(report.round, rounds.reports(report.round));
		});
		const ended = Promise.withResolvers<void>();
		feed.listen((daemon, event) => {
			if (event.job !== job) return;
			if (event.type === "job.state" && event.data.state === "completed") ended.resolve();
			const end = endOf(event);
			// The job may legitimately fail on an attacker's node.
			if (end !== undefined && this.#options.attack === undefined)
				this.#stopping.abort(
					new AlthingError("testnet.job_ended", `The job cannot continue at ${daemon.name}: ${end}`),
				);
			const told = coordinatorOf(event, job);
			// A node that is catching up reports past rounds.
			if (told !== undefined && told.round >= (latest?.round ?? 0)) latest = told;
			const collecting = inputPhaseOf(event, job);
			for (const waiter of inputPhases) {
				if (collecting === undefined || collecting < waiter.from) continue;
				inputPhases.delete(waiter);
				waiter.resolve(collecting);
			}
			progress.event(daemon, event);
		});
		await this.#trainer?.approve(daemons, job, this.#signal);
		const stage: Stage = {
			daemons,
			rounds,
			plannedRounds,
			phaseTimeoutMs: spec.aggregation.phaseTimeoutMs,
			// Attackers may be excluded, and are then missing from every round.
			mayBeDown:
				mayBeDown(resolveSpecification(spec, slices?.description), founded, daemons.length) -
				this.#options.attackers,
			job,
			coordinator: () => latest?.coordinator,
			inputPhase: (from) => new Promise((resolve) => inputPhases.add({ from, resolve })),
			reporter,
			signal: this.#signal,
		};
		const incidents = await this.#play(stage, founded);
		// An app's job may stop early, and its last evaluation may take as long as a round.
		await (app ? untilAborted(ended.promise, this.#signal) : rounds.reached(plannedRounds));
		await this.#untilCompleted(job, plannedRounds);
		progress.flush();
		const outcome = await concluded({
			daemons,
			job,
			dataset: spec.data.set,
			plannedRounds: app ? (await submitter.client.call("job.show", { job })).round : plannedRounds,
			rounds,
			slices,
			secondsToFirstRound: secondsToFirstRound ?? 0,
			incidents,
			hasGlobalModel: !isGossip(spec),
			isPersonal: !isTreeJob(spec) && spec.personalization !== undefined,
			trees: isTreeJob(spec) ? spec : undefined,
		});
		await this.#trainer?.conclude(daemons, job, reporter, this.#signal);
		saySummary(outcome, performance.now() / 1000, reporter, app !== undefined);
		await app?.sayNextSteps(daemons, outcome.parameters, reporter);
		return outcome.problems.length === 0;
	}

	async #play(stage: Stage, { traits }: TestnetJob): Promise<Incidents> {
		const { drop } = this.#options;
		if (this.#trainer?.app && drop === undefined) return { killed: [], returned: [], takeovers: [] };
		if (traits.sums === "none") return leaderlessScenario(stage);
		return drop === undefined ? scriptedScenario(stage) : dropScenario(stage, drop);
	}

	async #untilCompleted(job: string, plannedRounds: number): Promise<void> {
		await Promise.all(
			this.#daemons.map((daemon) => {
				let known = "";
				return until(
					async () => {
						const { state, round, reason } = await daemon.client.call("job.show", { job });
						known = `its state there is ${state} at round ${round}${reason === undefined ? "" : ` (${reason})`}`;
						return state === "completed" ? true : undefined;
					},
					{
						what: `the job to be completed at ${daemon.name}, all ${plannedRounds} rounds`,
						timeoutMs: COMPLETION_TIMEOUT_MS,
						signal: this.#signal,
					},
					() => known,
				);
			}),
		);
	}

	/** Prints how to use the nodes, and waits for Ctrl-C or for `althing stop` at one of them. */
	async #keepRunning(): Promise<void> {
		const reporter = this.#reporter;
		approveFlaggedStudies(this.#followEvents(), reporter);

		const nodes = this.#daemons.map(({ name, organization: { dataDirectory } }) => ({
			organization: name,
			dataDirectory,
		}));
		const [first] = nodes;
		reporter.text("\nThe nodes keep running. Their data directories are:");
		for (const node of nodes)
			reporter.say("node.kept", `  ${node.organization.padEnd(30)} ${node.dataDirectory}`, node);
		reporter.say(
			"testnet.kept",
			[
				`\nTo act as ${first!.organization} with the CLI, althing dashboard, Python or R, run this in another terminal:`,
				`\n  export ALTHING_DATA_DIR=${quoteForShell(first!.dataDirectory)}\n`,
				`To stop all nodes, press Ctrl-C here or run althing stop in the other terminal. The files in ${this.#root} ${this.#keepsDirectories ? "stay" : "are then removed"}.`,
			].join("\n"),
			{ nodes },
		);

		if (!this.#signal.aborted) await once(this.#signal, "abort");
		const { reason } = this.#signal;
		const isStopped =
			hasCode(reason, "testnet.node_died") && (reason as AlthingError).facts.how === "exit code 0";
		if (!(reason instanceof Interrupted || isStopped)) throw reason;
	}
}
