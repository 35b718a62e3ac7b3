/** Simulated models that no constant of the method was chosen on. Move one to regressionModels.ts before you tune on it. */
import { counts, type Draws, LOGISTIC, numbers, survival, weibull } from "./outcomes.ts";
import { CENTERED, GRADED, model, type SimulatedModel, STEEP, STRONG, USUAL } from "./regressionModels.ts";

const PRECISE = { terms: "age + sex", truth: { age: 0.8, sexM: 5 } };

const fiveYears = () => 60;
const laplace = (draws: Draws) => draws.exponential() - draws.exponential();
const GEOMETRIC = counts((draws) => draws.exponential());
const GOMPERTZ = survival((hazard) => 20 * Math.log1p(5 * hazard()));

export const heldOutModels = (): readonly SimulatedModel[] => [
	model("4 grades, 30 % events", LOGISTIC, GRADED, -3.6),
	model("4 grades, 12 % events", LOGISTIC, GRADED, -4.9),
	model("strong effects", LOGISTIC, STRONG, 0),
	model("R² of 0.99", numbers(), PRECISE, 10),
	model("Laplace errors", numbers(laplace), GRADED, 5),
	model("strong effects", counts(), STEEP, 1, { bounds: [0, 1000] }),
	model("geometric counts", GEOMETRIC, CENTERED, 1, { bounds: [0, 365] }),
	model("4 grades, censored at 60 months", weibull(1.3, { censoring: fiveYears }), GRADED, -3.2),
	model("whole months, from 0", weibull(0.8, { recorded: Math.floor }), USUAL, -2),
	model("Gompertz hazard", GOMPERTZ, USUAL, -2.2),
];
