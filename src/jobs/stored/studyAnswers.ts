/** Recovers facts from the sentences in the answers of revisions 1 to 4. No other code may read a message's text. */

type Facts = Readonly<Record<string, unknown>>;

interface Warning {
	readonly code: string;
	readonly facts?: Facts;
	readonly message?: string;
}

const NEGATIVE_TIMES = /^The time "(.*)" is negative in (?:(\d+)|some) records?, which the analysis dropped/s;
const LATE_TIMES =
	/^The time "(.*)" is above its upper bound in (?:(\d+)|some) records?, so follow-up was censored at (\S+)\. /s;
const ROUNDED_TIMES = /^The times of (?:(\d+)|some) of the records were rounded up to multiples of ([^,]+),/;
const BAD_STARTS =
	/^The start "(.*)" is negative(, above its upper bound)? or not before the stop in (\d+) records?, which the analysis dropped/s;
const NARROWED_COLUMN = /(?<=are of clamped values: |\], )"(.*?)" to \[([^,\]]+), ([^,\]]+)\]/gs;
const ANALYSIS_LABEL = /^analyses\[(\d+)\]/;

/** Gives a warning that has only a sentence the facts that its display needs. Most sentences have none. */
export function restoreFacts<Stored extends Warning>(warning: Stored): Stored {
	const facts = warning.facts ?? readFacts(warning);
	return facts ? { ...warning, facts } : warning;
}

function readFacts({ code, message = "" }: Warning): Facts | undefined {
	if (code === "study.negative_times") {
		const found = NEGATIVE_TIMES.exec(message);
		return found ? { time: found[1], ...readCount(found[2]) } : undefined;
	}
	if (code === "study.late_times") {
		const found = LATE_TIMES.exec(message);
		return found ? { time: found[1], ...readCount(found[2]), bound: Number(found[3]) } : undefined;
	}
	if (code === "study.rounded_times") {
		const found = ROUNDED_TIMES.exec(message);
		return found ? { ...readCount(found[1]), step: Number(found[2]) } : undefined;
	}
	if (code === "study.bad_starts") {
		const found = BAD_STARTS.exec(message);
		return found ? { start: found[1], ...readCount(found[3]), isBounded: found[2] !== undefined } : undefined;
	}
	if (code !== "study.narrowed_bounds") return undefined;

	const entries = [...message.matchAll(NARROWED_COLUMN)];
	return {
		columns: entries.map(([, column, low, high]) => ({ column, low: Number(low), high: Number(high) })),
	};
}

function readCount(digits: string | undefined): { readonly records?: number } {
	return digits === undefined ? {} : { records: Number(digits) };
}

/** Returns the index of the analysis that one of a study's warnings repeats, or undefined if it is about the whole job. */
export function readAnalysisIndex({
	analysis,
	message,
}: {
	analysis?: number;
	message: string;
}): number | undefined {
	if (analysis !== undefined) return analysis;
	const found = ANALYSIS_LABEL.exec(message);
	return found ? Number(found[1]) : undefined;
}
