/** Worker thread for privacy accounting and canary audits, which are too slow for the main thread. */

import { mislabelledCanaries } from "#src/analysis/privacyAudit/canaries.ts";
import { auditTraining, claimOf } from "#src/analysis/privacyAudit/trainingAudit.ts";
import { createTrainer } from "#src/learning/trainer.ts";
import { allocate } from "#src/privacy/planning/allocation.ts";
import {
	type BudgetState,
	costOfMore,
	type Forecast,
	forecast,
	largestJob,
} from "#src/privacy/planning/forecast.ts";
import { timeLeftInGroup } from "#src/privacy/planning/groupForecast.ts";
import { optimizeNoise, paretoFrontier } from "#src/privacy/planning/optimizeNoise.ts";
import { disposing } from "#src/resources.ts";
import { planTraining } from "#src/techniques/training/plan/plan.ts";
import { serveTasks } from "../../workers/serveTasks.ts";
import type { PrivacyResult, PrivacyResults, PrivacyTask } from "./privacyTasks.ts";

async function run(task: PrivacyTask): Promise<PrivacyResult> {
	switch (task.kind) {
		case "plan":
			return { kind: "plan", value: allocate(task.request) };
		case "cost":
			return { kind: "cost", value: costOf(task) };
		case "forecast":
			return { kind: "forecast", value: earliest(task.states, task.nowMs, task.windowMs) };
		case "groupForecast":
			return { kind: "groupForecast", value: timeLeftInGroup(task.group, task.windowMs) };
		case "optimize": {
			const { request, frontier } = task;
			const value = { ...optimizeNoise(request), frontier: paretoFrontier(request, frontier) };
			return { kind: "optimize", value };
		}
		case "audit":
			return { kind: "audit", value: await audit(task) };
	}
}

function costOf({ state, event, rounds }: Extract<PrivacyTask, { kind: "cost" }>): PrivacyResults["cost"] {
	const { before, after, cost } = costOfMore(state, event, rounds);
	return { before, after, cost, largestRounds: largestJob(state, event) };
}

/** The partitions compose in parallel, so the budget is exhausted when the first partition is. */
function earliest(states: readonly BudgetState[], nowMs: number, windowMs: number): Forecast {
	const forecasts = states.map((state) => forecast(state, nowMs, windowMs));
	return forecasts.reduce((first, other) => {
		const [a = Number.POSITIVE_INFINITY, b = Number.POSITIVE_INFINITY] = [
			first.exhaustedAtMs,
			other.exhaustedAtMs,
		];
		if (a !== b) return a < b ? first : other;
		return first.epsilonSpent >= other.epsilonSpent ? first : other;
	});
}

async function audit(task: Extract<PrivacyTask, { kind: "audit" }>): Promise<PrivacyResults["audit"]> {
	const { spec, who, rounds, significance, records: data } = task;
	const plan = planTraining(spec, who);
	await using trainer = disposing(await createTrainer({ model: plan.model }));
	const canaries = task.attacker === "sums" ? task.canaries : mislabelledCanaries(data.train, task.canaries);
	const run = { spec, who, plan, rounds, data, trainer, canaries, attacker: task.attacker };
	return await auditTraining(run, claimOf(spec, plan, rounds), significance);
}

serveTasks<PrivacyTask, PrivacyResult>(async (task) => ({ result: await run(task) }));
