import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type ForestRow, forestPlots } from "#src/charts/forestPlot.ts";
import { survivalPlots } from "#src/charts/survivalPlot.ts";
import { svgDocument, text } from "#src/charts/svg.ts";
import { type SvgNode, svgTree } from "#src/charts/svgTree.ts";

function nodesOf(svg: string, name: string): SvgNode[] {
	return svgTree(svg).children.filter(
		(node): node is SvgNode => typeof node !== "string" && node.name === name,
	);
}

const row = (estimate: number, halfWidth: number): ForestRow => ({
	label: "x",
	role: "single",
	estimate,
	interval: [estimate - halfWidth, estimate + halfWidth],
});

test("a text comes back from the tree as it was, and never as an element", async () => {
	const hostile = fc.string({ unit: fc.constantFrom(..."<>/&#;\"' a=60"), minLength: 1 });
	await fc.assert(
		fc.property(hostile, (label) => {
			const [only] = nodesOf(svgDocument("", 1, 1, [text(0, 0, label)]), "text");
			expect(only!.children).toEqual([label]);
		}),
		{ seed: 1 },
	);
	expect(() => svgTree("<svg><script>1</script></svg>")).toThrow(/script/);
	expect(() => svgTree('<svg onload="1"/>')).toThrow(/onload/);
});

test("a forest plot puts a ratio of 2 at the tick for 2, and an arrow on each end that runs off", () => {
	const [svg = ""] = forestPlots({
		effect: "Odds ratio",
		isRatio: true,
		rows: [row(Math.LN2, 0.2), row(-0.2, 0.2), row(0, 900)],
	});
	const tick = nodesOf(svg, "text").find(({ children }) => children[0] === "2")!;
	const square = nodesOf(svg, "rect").find(({ attributes }) => attributes.width === "7")!;
	expect(Number(square.attributes.x) + 3.5).toBeCloseTo(Number(tick.attributes.x), 0);
	expect(nodesOf(svg, "polygon")).toHaveLength(2);
});

test("a forest plot has finite coordinates and every row, whatever the estimates", async () => {
	const size = fc.double({ min: -1e9, max: 1e9, noNaN: true }).map((value) => Number(value.toFixed(12)));
	const rows = fc.array(fc.tuple(size, size), { minLength: 1, maxLength: 45, size: "max" });
	await fc.assert(
		fc.property(rows, fc.boolean(), (pairs, isRatio) => {
			const all = forestPlots({
				effect: "",
				isRatio,
				rows: pairs.map(([at, half]) => row(at, Math.abs(half))),
			}).join("");
			expect(all).not.toMatch(/NaN|Infinity/);
			expect(all.match(/>x</g)).toHaveLength(pairs.length);
		}),
		{ seed: 1, numRuns: 30 },
	);
});

test("survival plots stay small with many points, and show each of 40 groups", () => {
	const length = 25_000;
	const points = Array.from({ length }, (_, at) => {
		const estimate = 1 - at / length;
		return { time: at + 1, estimate, lower: estimate ** 1.2, upper: estimate ** 0.8, censored: 1 };
	});
	const curves = Array.from({ length: 40 }, (_, at) => ({
		label: `group ${at}`,
		points: at ? points.slice(0, at - 1) : points,
		atRisk: ["9"],
	}));
	const pages = survivalPlots({
		timeTitle: "days",
		lastTime: length,
		ticks: [{ value: 0, label: "0" }],
		curves,
		hasSteps: true,
	});
	expect(pages[0]!.length).toBeLessThan(120_000);
	expect(pages.join("").match(/>group \d+<\/text>/g)).toHaveLength(40);
	expect(pages.join("")).not.toContain("NaN");
});

test.each([
	[0.96, ["95", "96", "100"]],
	[0.75, ["75", "100"]],
	[0.74, ["0", "20", "100"]],
])("the axis of a survival curve whose band ends at %d has the ticks %j", (lower, ticks) => {
	const points = [{ time: 1, estimate: 0.98, lower, upper: 0.99, censored: 0 }];
	const curves = [{ label: "all", points, atRisk: [] }];
	const [page] = survivalPlots({ timeTitle: "days", lastTime: 1, ticks: [], curves, hasSteps: true });
	const labels = [...page!.matchAll(/>([\d.]+)<\/text>/g)].map(([, label]) => label);
	expect(labels).toEqual(expect.arrayContaining(ticks));
	expect(labels[0]).toBe(ticks[0]);
});
