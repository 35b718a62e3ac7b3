/**
 * ONNX nodes that convert ISO dates to day counts. Other date formats depend on the file, so they cause an
 * inference error.
 */
import { ZONE_PATTERN } from "#src/data/features/timestamps.ts";
import { FLOAT, INT64 } from "../../engine/onnxProtobuf.ts";
import { GRAPH_ERRORS } from "../released/exportedText.ts";
import type { OnnxWriter } from "./onnxWriter.ts";

/** Days of the year before each month; January is the first. */
const DAYS_BEFORE = [0, 0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334];
/** 1970-01-01 by the count of {@link writeDays}. */
const EPOCH = 719_528;

const MONTH_AND_DAY =
	"(?:0?[1-9]|1[0-2])-(?:0?[1-9]|1\\d|2[0-8])|(?:0?[13-9]|1[0-2])-(?:29|30)|(?:0?[13578]|1[02])-31";
const LEAP_YEAR = "\\d\\d(?:0[48]|[2468][048]|[13579][26])|(?:[02468][048]|[13579][26])00";
/** A valid calendar date, optionally followed by a time. */
const ISO_DATE = ` *(?:\\d{4}-(?:${MONTH_AND_DAY})|(?:${LEAP_YEAR})-0?2-29)(?:[T ].*)?`;

/**
 * Writes the days since 1970-01-01 of the texts in a graph input.
 * @param isMissing booleans [batch, 1]: cells that are not read, and count as day 0
 * @returns float32 [batch, 1]
 */
export function writeDays(writer: OnnxWriter, input: string, isMissing: string): string {
	const constants = new Map<number, string>();
	const number = (value: number): string =>
		constants.getOrInsertComputed(value, () => writer.integer(`records.${input}.${value}`, value));
	const split = (text: string, attributes: { delimiter?: string }) => {
		const parts = writer.fresh();
		writer.emit("StringSplit", [text], attributes, [parts, writer.fresh()]);
		return parts;
	};
	const part = (parts: string, index: number) => writer.emit("Gather", [parts, number(index)], { axis: -1 });
	const given = writer.emit("Where", [isMissing, writer.text(`records.${input}.epoch`, "1970-01-01"), input]);
	const date = part(split(part(split(requireIso(writer, input, given), {}), 0), { delimiter: "T" }), 0);
	const parts = writer.emit("Cast", [split(date, { delimiter: "-" })], { to: INT64 });
	const [year, month, day] = [part(parts, 0), part(parts, 1), part(parts, 2)];
	// A year's leap day counts from March onward.
	const isEarly = writer.emit("Cast", [writer.emit("Less", [month, number(3)])], { to: INT64 });
	const leapYear = writer.emit("Sub", [year, isEarly]);
	const every = (years: number) => writer.emit("Div", [leapYear, number(years)]);
	const before = writer.emit("Gather", [writer.integers(`records.${input}.months`, DAYS_BEFORE), month]);
	const counted = [writer.emit("Mul", [year, number(365)]), every(4), every(400), before, day].reduce(
		(sum, days) => writer.emit("Add", [sum, days]),
	);
	const days = writer.emit("Sub", [counted, writer.emit("Add", [every(100), number(EPOCH)])]);
	return writer.emit("Cast", [days], { to: FLOAT });
}

function requireIso(writer: OnnxWriter, column: string, texts: string): string {
	return writer.unless(
		writer.emit("Not", [writer.emit("RegexFullMatch", [texts], { pattern: ISO_DATE })]),
		texts,
		GRAPH_ERRORS.date(column),
	);
}

const MINUTES = ":[0-5]\\d(?::(?:[0-5]\\d|60)(?:[.,]\\d+)?)?";

/** Returns, for each hour from 0 to 24, the pattern of the timestamps in it. They are a subset of what the node reads. */
export function hourPatterns(): string[] {
	const written = (hour: number) => (hour < 10 ? `0?${hour}` : String(hour));
	return Array.from({ length: 25 }, (_, hour) => {
		const half = `[ \\x{A0}\\x{202F}]?${hour < 12 ? "[Aa]" : "[Pp]"}\\.?[Mm]\\.?`;
		const times =
			hour === 24
				? "24:00(?::00(?:[.,]0+)?)?"
				: `${written(hour)}(?:${MINUTES})?|${written(hour % 12 || 12)}(?:${MINUTES})?${half}`;
		return `[\\d-]+(?:(?:T| +)(?:${times})${ZONE_PATTERN})${hour === 0 ? "?" : ""}`;
	});
}
