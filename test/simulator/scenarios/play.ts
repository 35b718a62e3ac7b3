/** Plays a scenario's steps on the runtime, and lets the checks judge it. This needs a prepared process. */
import { found, type Simulation, simulate } from "../runtime/index.ts";
import { addTables, DATASET } from "../runtime/samples.ts";
import { act, restore } from "./actions.ts";
import { Faults } from "./faults.ts";
import type { ActionRecord, Check, History } from "./history.ts";
import { isFault } from "./kinds.ts";
import { awaitMoment } from "./moments.ts";
import { countLogEvents, observeCalls } from "./observe.ts";
import { countRareStates } from "./rareStates.ts";
import type { Failure, Report } from "./report.ts";
import type { Action, Scenario } from "./scenario.ts";
import { buildConfig, isActing, MAIN_FILE, PATIENCE_MS, SKIPPED, type Stage } from "./stage.ts";
import { tellStory } from "./story.ts";

const MAXIMUM_EVENTS = 1_000_000;

export async function playScenario(scenario: Scenario, checks: readonly Check[]): Promise<Report> {
	const { seed, members, isFresh, manual = [] } = scenario;
	const rules = chooseRules(scenario);
	const config = (index: number) => buildConfig(manual.includes(index), scenario.slots);
	const history: History = {
		actions: [],
		jobs: [],
		datasets: [],
		limits: [],
		backups: [],
		faults: [],
		changes: [],
	};
	const failures: Failure[] = [];
	const counts: Record<string, number> = {};
	const count = (name: string) => {
		counts[name] = (counts[name] ?? 0) + 1;
	};

	let played: Simulation | undefined;
	let before = process.cpuUsage();
	const options = {
		seed,
		members: isFresh ? 0 : members,
		rules,
		config,
		hasTables: true,
		maximumEvents: MAXIMUM_EVENTS,
	};
	const outcome = await simulate(options, async (simulation) => {
		played = simulation;
		before = process.cpuUsage();
		if (isFresh) await foundAfresh(simulation, members, rules, config);
		const stage = createStage({ scenario, simulation, rules, history, count });
		const judges = checks.map((check) => ({ check: check.name, judge: check.attach(stage) }));
		await playSteps(stage);
		for (const { check, judge } of judges)
			for (const violation of await judge().catch((error) => [describeThrown(error)]))
				failures.push({ check, ...violation });
		countRareStates(stage);
	}).catch((error) => void failures.push({ check: "simulator", ...describeThrown(error) }));

	const { user, system } = process.cpuUsage(before);
	for (const site of played?.sites ?? []) countLogEvents(site, count);
	if (process.env.ALTHING_SIMULATOR_LOGS === "1" && outcome !== undefined)
		for (const { name, log } of played?.sites ?? [])
			for (const line of log) console.error(name, JSON.stringify(line));
	return {
		seed,
		members,
		failures,
		digest: played?.digest ?? "",
		cpuMs: Math.round(outcome?.cpuMs ?? (user + system) / 1000),
		simulatedMs: Math.round(played?.nowMs ?? 0),
		counts,
		story: tellStory(scenario, history),
	};
}

function describeThrown(error: Error): { code: string; message: string } {
	const code = error.message.startsWith("The scenario exceeded") ? "endless" : "threw";
	return { code, message: `${error.stack}`.slice(0, 1500) };
}

function chooseRules({ members, charter, allowsExact }: Scenario): Record<string, unknown> {
	return {
		...(members === 2 && { minimumCohort: 2, sumsOfTwo: true }),
		...(members > 2 && charter === "sumsOfTwo" && { minimumSurvivorFraction: 0.6 }),
		...(allowsExact && { privacyFloor: { allowExactResults: true } }),
	};
}

async function foundAfresh(
	simulation: Simulation,
	members: number,
	rules: Record<string, unknown>,
	config: (index: number) => object,
): Promise<void> {
	for (let index = 0; index < members; index++) {
		const site = simulation.addSite();
		await site.initialize(config(index));
		await site.start();
	}
	await found(simulation, simulation.sites, rules);
	await addTables(simulation.sites);
}

function createStage(parts: Pick<Stage, "scenario" | "simulation" | "rules" | "history" | "count">): Stage {
	const { simulation, history, count } = parts;
	const faults = new Faults(simulation, history, count);
	const stage: Stage = {
		...parts,
		faults,
		findIndex: (site) => simulation.sites.indexOf(site),
		watch(site) {
			faults.supervise(site);
			observeCalls(site, count);
		},
		async repair(fault) {
			const { kind, site } = fault.step;
			if (kind !== "loseDisk" && kind !== "flipBit") return faults.repair(fault);
			await record(stage, { kind: "restore", site }, () => restore(stage, simulation.sites[site]!));
		},
	};
	for (const [index, site] of simulation.sites.entries()) {
		stage.watch(site);
		history.datasets.push({ site: index, name: DATASET, file: MAIN_FILE, atMs: 0, isAcknowledged: true });
	}
	return stage;
}

async function playSteps(stage: Stage): Promise<void> {
	const { scenario, simulation, faults, count } = stage;
	const repairs: Promise<void>[] = [];
	for (const step of scenario.steps) {
		await awaitMoment(stage, step);
		if (!isFault(step)) {
			void record(stage, step, () => act(stage, step));
			continue;
		}
		const fault = faults.inject(step);
		count(`${fault === undefined ? "skipped" : "step"}/${step.kind}`);
		if (fault === undefined) continue;
		if (step.forMs === undefined) count(`permanent/${step.kind}`);
		else repairs.push(simulation.sleep(step.forMs).then(() => faults.repair(fault)));
	}
	// A node that is paused for good never finishes starting or stopping.
	const longestMs = Math.max(0, ...scenario.steps.map((step) => (isFault(step) ? (step.forMs ?? 0) : 0)));
	await Promise.race([Promise.all(repairs), simulation.sleep(longestMs + PATIENCE_MS)]);
	await simulation.until(() => !isActing(stage), 4 * PATIENCE_MS);
	await faults.awaitStarts();
}

async function record(stage: Stage, step: Action, work: () => Promise<unknown>): Promise<void> {
	const { simulation, history, count } = stage;
	const action: ActionRecord = { step, atMs: simulation.nowMs, outcome: "pending" };
	history.actions.push(action);
	try {
		await work();
		action.outcome = "done";
		count(`step/${step.kind}`);
	} catch (error) {
		const { code = "internal", message } = Object(error);
		Object.assign(action, { outcome: code === SKIPPED ? "skipped" : "refused", code, message });
		count(code === SKIPPED ? `skipped/${step.kind}` : `refused/${step.kind} ${code}`);
		if (code !== SKIPPED) count(`error/${code}`);
	}
	action.endedAtMs = simulation.nowMs;
}
