/** Renders an accuracy forecast for a terminal: its value, its basis, and how it compares with the result. */
import type { CheckedForecast, ForecastView } from "../../api/jobs/forecast.ts";
import { fields, figure, percentage, shortId } from "../common/text.ts";

const VERDICTS = {
	held: "within the forecast band",
	undecided: "outside the forecast band, but too uncertain to call it a miss",
	missed: "outside the forecast band",
} as const;

/** Trials with less than this share of the job's records had notably more noise per record. */
const NOTABLY_FEWER = 0.9;

function amounts({ measure }: ForecastView, ...values: number[]): string {
	return values.map((value) => (measure === "accuracy" ? percentage(value) : figure(value, 3))).join(" to ");
}

function lines(forecast: ForecastView): [string, string][] {
	const { measure, value, band, trials, restsOn, participants, trainingRecords, simulatedRecords } = forecast;
	const fewer =
		simulatedRecords < NOTABLY_FEWER * trainingRecords
			? `; the trials had only ${simulatedRecords}, so expect a better result`
			: "";
	const caution = forecast.basis === "public_records" ? "" : ": a rough guide";
	const sites =
		participants === 1 ? "at one organization" : `spread evenly over ${participants} organizations`;
	return [
		[
			"forecast",
			`${measure === "accuracy" ? measure : "mean error"} ${amounts(forecast, value)}, band ${amounts(forecast, ...band)}`,
		],
		["based on", `${trials} trials on ${restsOn}${caution}`],
		["assumes", `${trainingRecords} similar training records, ${sites}${fewer}`],
	];
}

export function forecastText(forecast: ForecastView): string {
	return fields(lines(forecast));
}

/**
 * Renders the forecast of a finished job next to its result.
 * @param job the job's id
 */
export function checkedForecastText({ outcome, ...forecast }: CheckedForecast, job: string): string {
	if (outcome === undefined) {
		return fields([
			...lines(forecast),
			["result", "the last rounds released no metrics; run `althing model evaluate` to measure the model"],
		]);
	}
	const { value, interval, releasedBy, verdict } = outcome;
	const source = releasedBy === job ? "its last evaluated round" : `evaluation ${shortId(releasedBy)}`;
	const off = Math.abs(value - forecast.value);
	const distance = forecast.measure === "accuracy" ? `${(100 * off).toFixed(1)} points` : figure(off, 2);
	return fields([
		...lines(forecast),
		["result", `${amounts(forecast, value)} (${amounts(forecast, ...interval)}), from ${source}`],
		[
			"verdict",
			`${distance} ${value < forecast.value ? "below" : "above"} the forecast; ${VERDICTS[verdict]}`,
		],
	]);
}
