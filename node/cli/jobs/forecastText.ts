/** A forecast for people: what it says, what it rests on, and how it turned out. */
import type { CheckedForecast, ForecastView } from "../../api/jobs/forecast.ts";
import { fields, figure, percentage, shortId } from "../common/text.ts";

const VERDICTS = {
	held: "the band held",
	undecided: "outside the band, but too uncertain to call it a miss",
	missed: "the band missed",
} as const;

/** With less than this share of the job's records, trials had notably more noise for each. */
const NOTABLY_FEWER = 0.9;

function amounts({ measure }: ForecastView, ...values: number[]): string {
	return values.map((value) => (measure === "accuracy" ? percentage(value) : figure(value, 3))).join(" to ");
}

function lines(forecast: ForecastView): [string, string][] {
	const { measure, value, band, trials, restsOn, participants, trainingRecords, simulatedRecords } = forecast;
	const fewer =
		simulatedRecords < NOTABLY_FEWER * trainingRecords
			? `; trials had only ${simulatedRecords}, so expect better`
			: "";
	const caution = forecast.basis === "public_records" ? "" : ": a rough guide";
	const sites =
		participants === 1 ? "at one organization" : `spread evenly over ${participants} organizations`;
	return [
		[
			"forecast",
			`${measure === "accuracy" ? measure : "off by"} ${amounts(forecast, value)}, band ${amounts(forecast, ...band)}`,
		],
		["rests on", `${trials} trials on ${restsOn}${caution}`],
		["assumes", `${trainingRecords} training records like those, ${sites}${fewer}`],
	];
}

export function forecastText(forecast: ForecastView): string {
	return fields(lines(forecast));
}

/** @param job the id of the finished one */
export function checkedForecastText({ outcome, ...forecast }: CheckedForecast, job: string): string {
	if (outcome === undefined) {
		return fields([
			...lines(forecast),
			["result", "its last rounds released none; `althing model evaluate` measures it"],
		]);
	}
	const { value, interval, releasedBy, verdict } = outcome;
	const source = releasedBy === job ? "its last evaluated round" : `evaluation ${shortId(releasedBy)}`;
	const off = Math.abs(value - forecast.value);
	const distance = forecast.measure === "accuracy" ? `${(100 * off).toFixed(1)} points` : figure(off, 2);
	return fields([
		...lines(forecast),
		["result", `${amounts(forecast, value)} (${amounts(forecast, ...interval)}), by ${source}`],
		[
			"verdict",
			`${distance} ${value < forecast.value ? "below" : "above"} the forecast; ${VERDICTS[verdict]}`,
		],
	]);
}
