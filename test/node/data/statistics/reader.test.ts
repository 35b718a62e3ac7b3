/** The reader of SPSS, Stata and SAS files, below the choice of labels. fixtures/makeEdges.py shows what the files hold. */
import type { ChildProcess } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { closeSync, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Conversion } from "#node/data/files/statistics/conversion.ts";
import { converted } from "#node/data/files/statistics/converter.ts";
import { findDecoder } from "#node/data/files/statistics/readstat/charsets.ts";
import { InputFile } from "#node/data/files/statistics/readstat/inputFile.ts";
import { ENCODINGS } from "#src/data/encodingNames.ts";
import { scratch } from "../files/tables.ts";

const { saved } = scratch();
const edge = (name: string) => join(import.meta.dirname, "fixtures/edges", name);

async function readText(name: string, format: Conversion["format"], encoding?: string): Promise<string> {
	const labelled = Array.from({ length: 9 }, (_, column) => column);
	return (await buffer(converted({ task: "text", path: edge(name), format, encoding, labelled }))).toString();
}

it.each([
	["formats.zsav", "sav"],
	["formats.dta", "dta"],
	["formats.xpt", "xport"],
	["floats.dta", "dta"],
	["long.dta", "dta"],
	["repeated.xpt", "xport"],
] as const)("reads %s to the same text as release 0.4.0", async (name, format) => {
	expect(await readText(name, format)).toBe(readFileSync(edge(`${name}.csv`), "utf8"));
});

it("keeps the last letter of a Hebrew text in its cell", async () => {
	expect(await readText("hebrew.dta", "dta", "windows-1255")).toBe("city\r\nחיפה\r\nעכו\r\n");
});

it("refuses text that does not fit its encoding, and a file that is gone", async () => {
	await expect(readText("hebrew.dta", "dta", "utf-8")).rejects.toThrow("does not fit its encoding");
	await expect(readText("absent.dta", "dta")).rejects.toThrow("cannot be opened");
});

it.each([
	["SIGKILL", /killed by SIGKILL.*memory/],
	["SIGTERM", /killed by SIGTERM/],
] as const)("names the signal %s that killed the reader", async (signal, message) => {
	const kill = (started: unknown) => {
		const { process: child } = started as { process: ChildProcess };
		child.once("spawn", () => child.kill(signal));
	};
	subscribe("child_process", kill);
	onTestFinished(() => void unsubscribe("child_process", kill));
	await expect(readText("formats.dta", "dta")).rejects.toMatchObject({
		code: "data.unreadable",
		message: expect.stringMatching(message),
		facts: { signal },
	});
});

describe("character sets", () => {
	const decode = (charset: string, hex: string) => findDecoder(charset)!(Buffer.from(hex, "hex"));

	it("include every one that --encoding takes", { tags: "slow" }, () => {
		expect(ENCODINGS.filter((name) => findDecoder(name) === undefined)).toEqual([]);
		expect(findDecoder("KLINGON")).toBeUndefined();
	});

	// The texts are those of glibc's iconv. The first four differ from TextDecoder's, or are unknown to it.
	it.each([
		["CP850", "81", "ü"],
		["ISO-8859-1", "80", "\x80"],
		["EUC-JP", "a1c18fb0a1", "〜丂"],
		["EUC-TW", "c4a18ea2a1a1", "一乂"],
		["CP932", "93fa967b", "日本"],
		["GB18030", "d6d095328236", "中𠀀"],
	])("decode %s", (charset, hex, text) => {
		expect(decode(charset, hex)).toEqual({ text, isValid: true });
	});

	it.each([
		["UTF-8", "61e282", "61ff61"],
		["CP932", "6193", "619320"],
		["GB18030", "61d6", "61d620"],
	])("drop a character that is cut off in %s, but refuse an invalid one", (charset, cut, invalid) => {
		expect(decode(charset, cut)).toEqual({ text: "a", isValid: true });
		expect(decode(charset, invalid).isValid).toBe(false);
	});
});

it("reads and finds bytes across the blocks of a file", () => {
	const start = 2 ** 16 - 2;
	const descriptor = openSync(saved(`${" ".repeat(start)}needle`), "r");
	onTestFinished(() => closeSync(descriptor));
	const file = new InputFile(descriptor);
	expect([file.find("needle"), file.find("needle", start + 1)]).toEqual([start, undefined]);

	const target = Buffer.alloc(8);
	file.read(target, 0);
	expect(target.toString("latin1", 0, file.read(target, start))).toBe("needle");
});
