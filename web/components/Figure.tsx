/** Shows a figure that the node drew, in the colors of the current theme. */
import { type ComponentChildren, h } from "preact";
import { useMemo } from "preact/hooks";
import { GRID, INK, MUTED, SERIES, SHADE } from "../../src/charts/colors.ts";
import { type SvgNode, svgTree } from "../../src/charts/svgTree.ts";
import type { ResultOf } from "../rpc/types.ts";
import { Download } from "./Download.tsx";

export type JobFigure = ResultOf<"job.figures">["figures"][number];

const THEMED = new Map<string | undefined, string>([
	["#fff", "var(--surface)"],
	[INK, "var(--text)"],
	[MUTED, "var(--muted)"],
	[SHADE, `light-dark(${SHADE}, var(--edge))`],
	[GRID, "var(--line)"],
	...SERIES.map((color, at) => [color, `light-dark(${color}, var(--series-${at}))`] as const),
]);

export function Figure({
	figure: { title, caption, svg },
	name,
}: {
	readonly figure: JobFigure;
	readonly name: string;
}) {
	const chart = useMemo(() => themed(svgTree(svg)), [svg]);
	return (
		<figure class="job-figure stack">
			{/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be in reach of the keyboard (WCAG 2.1.1) */}
			<section class="scroll" tabIndex={0} aria-label={`${name}: ${title}`}>
				{chart}
			</section>
			<figcaption>
				<span>
					<strong>{title}.</strong> <span class="muted">{caption}</span>
				</span>
				<Download file={() => ({ name: `${name}.svg`, content: svg })}>SVG</Download>
			</figcaption>
		</figure>
	);
}

/** Shows the first figures, and the others on request. */
export function Folded({
	figures,
	open,
}: {
	readonly figures: readonly ComponentChildren[];
	readonly open: number;
}) {
	return (
		<>
			{figures.slice(0, open)}
			{figures.length > open && (
				<details>
					<summary>More figures</summary>
					<div class="stack">{figures.slice(open)}</div>
				</details>
			)}
		</>
	);
}

/** The content security policy allows styles that are set as properties, which is how Preact sets an object. */
function themed(node: SvgNode | string): ComponentChildren {
	if (typeof node === "string") return node;
	const { name, attributes, children } = node;
	const style = { fill: THEMED.get(attributes.fill), stroke: THEMED.get(attributes.stroke) };
	return h(name, { ...attributes, style }, children.map(themed));
}
