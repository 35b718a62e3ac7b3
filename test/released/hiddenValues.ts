/** The values that releases up to 0.5.0 gave to every role, and that a study's gate now hides. No other value may be lost. */

const SMALLEST_CELL = 10;

interface Point {
	readonly atRisk: number;
}

interface Mean {
	readonly column: string;
	readonly mean: number;
	readonly standardDeviation: number;
}

/** Returns a recording as it is expected now. */
export function hideRecordedValues<Recorded>(recorded: Recorded): Recorded {
	return JSON.parse(JSON.stringify(recorded), (key, value) => {
		if (key === "analyses" && Array.isArray(value)) return value.map(hideInAnalysis);
		// These repeated some of the answer's fields, without their small counts.
		if (key === "shown" && value?.countsText !== undefined) return { countsText: value.countsText };
		return value;
	});
}

function hideInAnalysis(analysis: { readonly flow?: object; readonly records: number }): object {
	// A private analysis has no flow.
	if (analysis?.flow === undefined) return analysis;
	return JSON.parse(JSON.stringify(analysis), (key, value) => {
		if (key === "means" && value[0]?.column !== undefined)
			return value.map((one: Mean) => roundMean(one, analysis.records));
		return key === "points" && value[0]?.atRisk !== undefined ? value.map(hideTail) : value;
	});
}

/** The step is the deviation's third digit, or a round number of at least twice what one record moves the mean by. */
function roundMean({ column, mean, standardDeviation }: Mean, records: number): Mean {
	const decimals = 2 - Math.floor(Math.log10(standardDeviation));
	const steps = [1, 2, 5, 10, 20, 50, 100, 200].map((multiple) => multiple / 10 ** decimals);
	const step = steps.find((one) => one >= (2 * standardDeviation) / records)!;
	const round = (value: number) => Number((step * Math.round(value / step)).toFixed(decimals));
	return { column, mean: round(mean), standardDeviation: round(standardDeviation) };
}

/** The last few at risk are hidden, and so are the exits that lead to them. */
function hideTail(point: Point, at: number, points: readonly Point[]): object {
	const isFew = (one: Point | undefined) => one !== undefined && one.atRisk < SMALLEST_CELL;
	if (isFew(point)) return { ...point, atRisk: null, events: null, censored: null };
	return isFew(points[at + 1]) ? { ...point, events: null, censored: null } : point;
}
