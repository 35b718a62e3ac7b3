import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { filterRows, pageOf, sortRows } from "../../web/components/tableRows.ts";
import * as format from "../../web/format.ts";
import { href, parseRoute } from "../../web/route.ts";
import { coalesce } from "../../web/rpc/coalesce.ts";

describe("addresses", () => {
	it("carry any text", { tags: "slow" }, async () => {
		const text = fc.oneof(fc.string({ minLength: 1 }), fc.string({ minLength: 1, unit: "binary" }));
		await fc.assert(
			fc.property(fc.array(text), text, (segments, tab) => {
				const { page, path, query } = parseRoute(href(["jobs", ...segments], { tab }));
				expect([page, path, query.get("tab")]).toEqual(["jobs", segments, tab]);
			}),
		);
	});

	it("may be mistyped, and never show a link's secret", () => {
		expect(parseRoute("#/jobs//50%").path).toEqual(["50%"]);
		expect(parseRoute("#link=abc")).toMatchObject({ page: "", path: [] });
	});
});

describe("rows of a table", () => {
	const itself = <T>(row: T) => row;

	it("sort naturally, with what is missing last", () => {
		expect(sortRows(["site-10", null, "Site-2"], itself, false)).toEqual(["Site-2", "site-10", null]);
		expect(sortRows([undefined, 0.25, -1, 0.5], itself, true)).toEqual([0.5, 0.25, -1, undefined]);
	});

	it("match every word of a filter, which is no pattern", () => {
		expect(filterRows(["North ward", "north lab"], [itself], " WARD nor")).toEqual(["North ward"]);
		expect(filterRows(["a", "(.*"], [itself], "(.*")).toEqual(["(.*"]);
	});

	it("fall back to the last page when they become fewer", () => {
		expect(pageOf([1, 2, 3], 7, 2)).toEqual({ index: 1, last: 1, offset: 2, rows: [3] });
		expect(pageOf([], -1, 2)).toEqual({ index: 0, last: 0, offset: 0, rows: [] });
	});
});

describe("formats", () => {
	it.each([
		[format.formatNumber(1e-6), "1e-6"],
		[format.formatNumber(0), "0"],
		[format.formatNumber(1234.5), "1,235"],
		[format.formatNumber(Number.NaN), "–"],
		[format.formatPercent(0.9341), "93.4%"],
		[format.formatWords("secure_mpc"), "Secure MPC"],
		[format.formatWords("de identified"), "De-identified"],
		[format.formatBytes(0), "0 B"],
		[format.formatBytes(999_999), "1 MB"],
		[format.formatDuration(0.25), "250 ms"],
		[format.formatTime(new Date(2026, 2, 1, 14, 5, 9).getTime()), "2026-03-01 14:05:09"],
		[format.formatTime("soon"), "–"],
		[format.formatRelative(0, 180_000), "3 min ago"],
		[format.formatRelative(3 * 86_400_000, 0), "in 3 days"],
	])("give %s", (text, expected) => expect(text).toBe(expected));
});

describe("coalescing", () => {
	beforeEach(() => void vi.useFakeTimers());
	afterEach(() => void vi.useRealTimers());

	it.each([
		[10, 310],
		[200, 1000],
	])("makes two runs of %i ms out of a burst, the second at %i ms", async (runMs, secondMs) => {
		const [startedMs, runs] = [Date.now(), [] as number[]];
		const request = coalesce(() => {
			runs.push(Date.now() - startedMs);
			return new Promise((resolve) => setTimeout(resolve, runMs));
		}, new AbortController().signal);
		for (let count = 0; count < 1000; count++) request();
		await vi.runAllTimersAsync();
		expect(runs).toEqual([0, secondMs]);
	});

	it("drops what is wanted when it is stopped", async () => {
		const [work, stop] = [vi.fn(async () => {}), new AbortController()];
		const request = coalesce(work, stop.signal);
		request();
		request();
		stop.abort();
		await vi.runAllTimersAsync();
		expect(work).toHaveBeenCalledOnce();
	});
});
