/** What the display formats of SPSS, Stata and SAS say about a number: whether it is a date, and which. */
import type { PROGRAMS } from "../conversion.ts";
import { roundHalfToEven } from "./numberText.ts";

export type Program = (typeof PROGRAMS)[keyof typeof PROGRAMS];

/** Returns the date in ISO 8601, or undefined outside the years 1 to 9999. */
export type DateWriter = (value: number) => string | undefined;

const DAY_SECONDS = 86_400;
const SPSS_EPOCH_MS = Date.UTC(1582, 9, 14);
const EPOCH_MS = Date.UTC(1960, 0, 1);
const FIRST_MS = Date.parse("0001-01-01");
const END_MS = Date.UTC(10_000, 0, 1);

function writeTime(timeMs: number): string | undefined {
	return timeMs >= FIRST_MS && timeMs < END_MS ? new Date(timeMs).toISOString() : undefined;
}

/** The time is first rounded to microseconds, so a rounding error just before midnight does not change the day. */
function writeDay(epochMs: number, count: number, unitSeconds: number): string | undefined {
	const whole = Math.trunc(count);
	const microseconds = roundHalfToEven((count - whole) * (unitSeconds * 1e6));
	return writeTime(epochMs + 1000 * (whole * unitSeconds + Math.floor(microseconds / 1e6)))?.slice(0, 10);
}

function writeMoment(epochMs: number, seconds: number): string | undefined {
	const time = writeTime(epochMs + roundHalfToEven(seconds * 1000));
	return time?.replace("T", " ").replace(/(\.000)?Z$/, "");
}

/** Writes the first day of a month, quarter or half-year since 1960. */
function writePeriod(count: number, months: number): string | undefined {
	return writeDay(Date.UTC(1960, Math.floor(count) * months), 0, 0);
}

/** Each of Stata's years has 52 weeks, and the first starts on 1 January. */
function writeWeek(count: number): string | undefined {
	const years = Math.floor(Math.floor(count) / 52);
	return writeDay(Date.UTC(1960, 12 * years), Math.floor(count) - 52 * years, 7 * DAY_SECONDS);
}

const matchWhole = (...patterns: RegExp[]) =>
	new RegExp(`^(?:${patterns.map((one) => one.source).join("|")})$`);

const SAS_DATETIMES = matchWhole(
	/DATETIME|DATEAMPM|MDYAMPM|DT(DATE|MONYY|WKDATX|YEAR|YYQC)|([BE]|IS)8601(DT|DN|DZ|DX|LX)|NLDATM\w*/,
);
const SAS_DATES = matchWhole(
	/DATE|DAY|DOWNAME|(DDMMYY|MMDDYY|YYMMDD|MMYY|YYMM|YYQR?)[BCDNPS]?|JUL(DAY|IAN)|MON(NAME|TH|YY)|QTRR?/,
	/WEEK(DAT[EX]|DAY|[UVW])|WORDDAT[EX]|YEAR|YYMON|([BE]|IS)8601DA|NLDATE\w*|EURDF(DD|DE|MY|WDX|WKX)/,
	/MINGUO|NENGO/,
);
const SAS_PLAIN = matchWhole(
	/\$?|\$(CHAR|F|UPCASE)|BESTD?|COMMAX?|DOLLARX?|EUROX?|[DEFZ]|NUMX|PERCENTN?|PVALUE/,
);

const DATES: Readonly<Record<Program, readonly (readonly [RegExp, DateWriter])[]>> = {
	SPSS: [
		[/^(DATETIME|YMDHMS)$/, (seconds) => writeMoment(SPSS_EPOCH_MS, seconds)],
		[/^([AEJS]?DATE|MOYR|QYR|WKYR)$/, (seconds) => writeDay(SPSS_EPOCH_MS, seconds, 1)],
	],
	Stata: [
		[/^%-?t[cC]/, (milliseconds) => writeMoment(EPOCH_MS, milliseconds / 1000)],
		[/^%-?t?d/, (days) => writeDay(EPOCH_MS, days, DAY_SECONDS)],
		[/^%-?tw/, writeWeek],
		[/^%-?tm/, (count) => writePeriod(count, 1)],
		[/^%-?tq/, (count) => writePeriod(count, 3)],
		[/^%-?th/, (count) => writePeriod(count, 6)],
	],
	SAS: [
		[SAS_DATETIMES, (seconds) => writeMoment(EPOCH_MS, seconds)],
		[SAS_DATES, (days) => writeDay(EPOCH_MS, days, DAY_SECONDS)],
	],
};

const TIMES: Readonly<Partial<Record<Program, RegExp>>> = {
	SPSS: /^[DM]?TIME$/,
	SAS: matchWhole(/TIME|TIMEAMPM|TOD|HHMM|HOUR|MMSS|([BE]|IS)8601TM/),
};

/** Returns a format of SPSS or SAS without its width, as the functions below take it. */
export function stripWidth(format: string): string {
	return format.replace(/[\d.]+$/, "").toUpperCase();
}

export function findDateWriter(program: Program, format: string): DateWriter | undefined {
	return DATES[program].find(([pattern]) => pattern.test(format))?.[1];
}

/** Whether the format shows a time of day or a duration. */
export function countsSeconds(program: Program, format: string): boolean {
	return TIMES[program]?.test(format) ?? false;
}

/** Whether a format of SAS shows the value itself, and so needs no catalog. */
export function isPlainSasFormat(format: string): boolean {
	return SAS_PLAIN.test(format);
}
