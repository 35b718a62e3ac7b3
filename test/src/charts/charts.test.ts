import { expect, test } from "vitest";
import { balancePlots } from "#src/charts/balancePlot.ts";
import { forestPlots } from "#src/charts/forestPlot.ts";
import { dateTicks, numberTicks, type Tick } from "#src/charts/scales.ts";
import { survivalPlots } from "#src/charts/survivalPlot.ts";
import { element, text, textWidthPx, wrapText } from "#src/charts/svg.ts";
import { dayOf } from "#src/data/features/featureColumns.ts";

const labels = (ticks: Tick[]) => ticks.map(({ label }) => label).join(" ");

test("ticks are round and lie within the values", () => {
	expect(labels(numberTicks([-0.25, 0.3]))).toBe("-0.2 -0.1 0 0.1 0.2 0.3");
	expect(labels(numberTicks([1, 2e6]))).toBe("500k 1M 1.5M 2M");
	const until = (last: string) => labels(dateTicks([dayOf("1960-01-02"), dayOf(last)]));
	expect(until("2030-01-01")).toBe("1980 2000 2020");
	expect(until("1960-12-31")).toBe("1960-04 1960-07 1960-10");
	expect(until("1960-01-03")).toBe("1960-01-02 1960-01-03");
});

test("texts and attributes cannot add markup or spoil the file", () => {
	expect(text(0, 0, "<a>&\u0000\ud800😀")).toContain(">&#60;a&#62;&#38;  😀<");
	expect(element("g", { id: '" x="' })).toBe('<g id="&#34; x=&#34;"/>');
});

test("a long text keeps both ends, and is whole in its tooltip", () => {
	const name = "systolic blood pressure at visit 2";
	expect(text(0, 0, name, { widthPx: 100 })).toMatch(new RegExp(`<title>${name}</title>.*>systolic.*….*2<`));
});

test("a study's charts wrap a long label, and lose none of it", () => {
	const label = `Adjuvant hormone therapy for two years, after ${"chemoradiotherapy".repeat(3)}`;
	expect(Math.max(...wrapText(label, 100, 12).map((line) => textWidthPx(line, 12)))).toBeLessThanOrEqual(100);

	const curves = [{ label, points: [], atRisk: [] }];
	const charts = [
		...survivalPlots({ timeTitle: label.repeat(2), lastTime: 1, ticks: [], curves, hasSteps: true }),
		...forestPlots({ effect: "Odds ratio", isRatio: true, rows: [{ label, role: "level", estimate: 0 }] }),
		...balancePlots([{ label, before: 0.3, after: 0 }]),
	];
	for (const svg of charts) {
		const written = [...svg.matchAll(/<text [^>]*>([^<]*)/g)].map(([, line]) => line).join("");
		expect(written.replaceAll(" ", "")).toContain(label.replaceAll(" ", ""));
		expect(svg).not.toContain("…");
	}
});
