/** Simulated predictions and outcomes, for the coverage of a federated validation with noise. */
import { seededRandomForTests } from "../../src/data/testnetPartition.ts";
import type { ScoredRows } from "../../src/learning/performance/localRows.ts";
import type { PooledQuestion } from "../../src/learning/performance/pooled/settings.ts";

export interface Draws {
	uniform(): number;
	normal(): number;
}

/** A row's predictions, its outcome, and for survival its time and score. */
type Drawn = readonly [predictions: readonly number[], outcome: number, time?: number, score?: number];

export interface Population {
	readonly name: string;
	readonly question: PooledQuestion;
	draw(draws: Draws): Drawn;
}

export function createDraws(seed: number): Draws {
	const uniform = seededRandomForTests(seed);
	return {
		uniform,
		normal: () => Math.sqrt(-2 * Math.log(1 - uniform())) * Math.cos(2 * Math.PI * uniform()),
	};
}

export function drawRows({ draw, question }: Population, rows: number, draws: Draws): ScoredRows {
	const drawn = Array.from({ length: rows }, () => draw(draws));
	const read = (field: (row: Drawn) => number) => Float64Array.from(drawn, field);
	return {
		predictions: drawn[0]![0].map((_, output) => read((row) => row[0][output]!)),
		outcomes: read((row) => row[1]),
		...(question.task === "survival" && { times: read((row) => row[2]!), scores: read((row) => row[3]!) }),
	};
}

const toProbability = (logit: number) => 1 / (1 + Math.exp(-logit));

/** @param predict turns the true logit into the model's probability */
function describeBinary(
	name: string,
	drawLogit: (draws: Draws) => number,
	predict = toProbability,
): Population {
	return {
		name,
		question: { task: "classification", outputs: 1 },
		draw(draws) {
			const logit = drawLogit(draws);
			return [[predict(logit)], Number(draws.uniform() < toProbability(logit))];
		},
	};
}

function describeRegression(
	name: string,
	draw: (draws: Draws) => [prediction: number, label: number],
): Population {
	return {
		name,
		question: { task: "regression" },
		draw(draws) {
			const [prediction, label] = draw(draws);
			return [[prediction], label];
		},
	};
}

/** The model overstates the hazard's dependence on the score. */
function describeSurvival(
	name: string,
	hazard: number,
	horizons: number[],
	drawCensoring: (draws: Draws) => number,
	round = (time: number) => time,
): Population {
	return {
		name,
		question: { task: "survival", horizons },
		draw(draws) {
			const score = draws.normal();
			const failure = round(-Math.log(1 - draws.uniform()) / (hazard * Math.exp(0.9 * score)));
			const time = Math.min(failure, round(drawCensoring(draws)));
			const risks = horizons.map((horizon) => -Math.expm1(-hazard * horizon * Math.exp(1.1 * score)));
			return [risks, Number(time === failure), time, score];
		},
	};
}

export const NOISED_POPULATIONS: readonly Population[] = [
	describeBinary("40% events", ({ normal }) => 1.3 * normal() - 0.55),
	describeBinary(
		"10% events, overfitted",
		({ normal }) => normal() - 2.55,
		(logit) => toProbability(1.6 * logit + 1.6),
	),
	describeBinary(
		"1% events, too high",
		({ normal }) => 1.2 * normal() - 5.3,
		(logit) => toProbability(logit + 0.7),
	),
	describeBinary("AUC 0.95, skewed logits", ({ normal }) => 3 * Math.exp(0.7 * normal()) - 8),
	describeBinary("five distinct risks", ({ uniform }) => 0.7 * Math.floor(5 * uniform() * uniform()) - 2.2),
	{
		name: "points",
		question: { task: "classification", outputs: 1, ranksOnly: true },
		draw({ uniform, normal }) {
			const points = Math.floor(3 * Math.exp(0.6 * normal()));
			return [[points], Number(uniform() < toProbability(0.35 * points - 3))];
		},
	},
	{
		name: "three classes",
		question: { task: "classification", outputs: 3 },
		draw({ uniform, normal }) {
			const odds = [0.5, 0, -0.5].map((shift) => Math.exp(shift + normal()));
			const shares = odds.map((one) => one / (odds[0]! + odds[1]! + odds[2]!));
			const luck = uniform();
			return [shares, Number(luck > shares[0]!) + Number(luck > shares[0]! + shares[1]!)];
		},
	},
	describeRegression("normal errors", ({ normal }) => {
		const signal = 12 * normal();
		return [132 + 1.2 * signal, 130 + signal + 10 * normal()];
	}),
	describeRegression("skewed errors", ({ normal }) => {
		const mean = 3000 * Math.exp(0.6 * normal());
		return [0.9 * mean, mean * Math.exp(0.7 * normal() - 0.245)];
	}),
	describeRegression("outliers", ({ normal, uniform }) => {
		const mean = 165 + 25 * normal();
		return [mean, mean + 10 * normal() + 300 * Number(uniform() < 0.006)];
	}),
	describeSurvival("50% censored", 0.25, [1, 3], ({ uniform }) => Math.min(5, 12 * uniform())),
	describeSurvival("85% censored", 0.06, [2], ({ uniform }) => 4 * uniform()),
	describeSurvival("whole years", 0.08, [3], ({ uniform }) => Math.min(8, 12 * uniform()), Math.ceil),
];
