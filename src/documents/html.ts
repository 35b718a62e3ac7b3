/**
 * Renders a document as one self-contained HTML file without scripts, for screens, screen readers and print.
 */
import { GRID, INK, MUTED, SERIES, SHADE } from "../charts/colors.ts";
import { element, escapeXml, rectangle, svgDocument, text as svgText } from "../charts/svg.ts";
import {
	alternativeText,
	type BarChart,
	type Block,
	type Document,
	linesOf,
	type ResultsTable,
	sectionHeading,
	type Table,
	type Text,
	TONES,
	toneOf,
} from "./blocks.ts";

const STYLE = `
body { font: 15px/1.5 system-ui, sans-serif; color: ${INK}; background: #fff; max-width: 62rem; margin: 2rem auto; padding: 0 1rem; overflow-wrap: break-word }
h1 { font-size: 1.9rem; line-height: 1.2; margin: 0 }
h2 { margin: 2.4rem 0 .8rem; padding-bottom: .2rem; border-bottom: 2px solid ${SERIES[0]} }
h3 { margin: 1.8rem 0 .4rem; font-size: 1.05rem }
h2, h3 { break-after: avoid }
p { margin: .5rem 0 }
header p { color: ${MUTED}; font-size: 1.1rem }
nav ol { columns: 2 18rem }
a { color: ${SERIES[0]} }
table { width: 100%; table-layout: fixed; border-collapse: collapse; margin: .7rem 0; font-size: .88rem }
th, td { text-align: left; vertical-align: top; padding: .35rem .5rem; border-bottom: 1px solid ${SHADE} }
thead th { background: ${GRID} }
tbody th { font-weight: normal }
.fields th { width: 27%; font-weight: 600 }
tr, figure { break-inside: avoid }
figure { margin: 1.2rem 0 }
figcaption { font-weight: 600; margin-bottom: .3rem }
svg { max-width: 100%; height: auto }
${Object.entries(TONES)
	.map(([tone, { ink, paper }]) => `.${tone} { color: ${ink}; background: ${paper} }`)
	.join("\n")}
p[class]:not(.muted) { padding: .35rem .5rem }
@media screen and (max-width: 45rem) { section { overflow-x: auto } table:not(.fields) { min-width: 42rem } }
@media print { html { font-size: 12px } body { font-size: 1rem; margin: 0; print-color-adjust: exact } nav { display: none } }
`;

const PAPER_STYLE = `
body { max-width: 50rem }
h2 { font-size: 1.25rem }
nav ol { list-style: none; padding: 0 }
figure svg { width: 100% }
p.muted, figcaption { font-size: .85rem }
figcaption { font-weight: normal; margin: .4rem 0 0 }
.results { table-layout: auto; margin: 1.4rem 0 .6rem; border-bottom: 1.5px solid ${INK}; font-variant-numeric: tabular-nums }
.results caption { text-align: left; font-weight: 600; padding-bottom: .3rem; border-bottom: 1.5px solid ${INK} }
.results th, .results td { border: 0; padding: .18rem .5rem }
.results thead th { background: none; vertical-align: bottom; padding-block: .35rem; border-bottom: 1px solid ${INK} }
.results tbody th { overflow-wrap: anywhere; min-width: 9rem }
.results .indented th { padding-left: 1.6rem }
`;

export function htmlOf(document: Document): string {
	const { title, subtitle, identifier, isPaper, sections } = document;
	const contents = sections.map((one, i) => `<li><a href="#part-${i + 1}">${escapeXml(one.title)}</a></li>`);
	return [
		'<!doctype html>\n<html lang="en">\n<head>\n<meta charset="utf-8">',
		`<meta name="dcterms.identifier" content="${escapeXml(identifier)}">`,
		'<meta name="viewport" content="width=device-width, initial-scale=1">',
		`<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">`,
		`<title>${escapeXml(`${title}: ${subtitle}`)}</title>`,
		`<style>${STYLE}${isPaper ? PAPER_STYLE : ""}</style>\n</head>\n<body>`,
		`<header>${tagged("h1", title)}${tagged("p", subtitle)}</header>`,
		`<nav aria-label="Contents"><ol>${contents.join("")}</ol></nav>\n<main>`,
		...sections.flatMap((section, i) => [
			`<section>${tagged("h2", sectionHeading(document, i), { id: `part-${i + 1}` })}`,
			...section.blocks.map(blockOf),
			"</section>",
		]),
		"</main>\n</body>\n</html>\n",
	].join("\n");
}

function blockOf(block: Block): string {
	switch (block.kind) {
		case "heading":
			return tagged("h3", block.text);
		case "paragraph":
			return tagged("p", block.text);
		case "fields":
			return `<table class="fields">${bodyOf(block.fields)}</table>`;
		case "table":
			return `<table>${headOf(block.columns)}${bodyOf(block.rows)}</table>`;
		case "bars":
			return `<figure>${tagged("figcaption", block.title)}${chartOf(block)}</figure>`;
		case "results":
			return resultsOf(block);
		case "figure":
			return `<figure>${block.svg}<figcaption>${tagged("b", block.title)} ${tagged("span", block.caption)}</figcaption></figure>`;
	}
}

function resultsOf({ title, columns, rows, indented }: ResultsTable): string {
	const head = columns.map((column) => tagged("th", column, { scope: "col" })).join("");
	return `<table class="results">${tagged("caption", title)}<thead><tr>${head}</tr></thead>${bodyOf(rows, new Set(indented))}</table>`;
}

function headOf(columns: Table["columns"]): string {
	const total = columns.reduce((sum, [, width]) => sum + width, 0);
	const cells = columns.map(([title, width]) =>
		tagged("th", title, { scope: "col", style: `width:${Math.round((100 * width) / total)}%` }),
	);
	return `<thead><tr>${cells.join("")}</tr></thead>`;
}

function bodyOf(rows: Table["rows"], indented?: ReadonlySet<number>): string {
	const cellOf = (cell: Text, i: number) =>
		i === 0 ? tagged("th", cell, { scope: "row" }) : tagged("td", cell);
	const opening = (at: number) => (indented?.has(at) ? '<tr class="indented">' : "<tr>");
	return `<tbody>${rows.map((row, at) => `${opening(at)}${row.map(cellOf).join("")}</tr>`).join("\n")}</tbody>`;
}

function chartOf(chart: BarChart): string {
	const [labelPx, barPx, figurePx, rowPx, sizePx] = [250, 480, 170, 26, 14];
	const rows = chart.bars.flatMap(({ label, share, text, color }, i) => {
		const track = { x: labelPx, y: i * rowPx + 4, width: barPx, height: rowPx - 8 };
		return [
			svgText(0, track.y + sizePx, linesOf(label).join(" "), { sizePx, widthPx: labelPx - 8 }),
			rectangle(track, GRID),
			rectangle({ ...track, width: share * barPx }, color),
			svgText(labelPx + barPx + 10, track.y + sizePx, text, { sizePx }),
		];
	});
	return svgDocument(alternativeText(chart), labelPx + barPx + figurePx, chart.bars.length * rowPx, rows);
}

function tagged(name: string, text: Text, attributes: Readonly<Record<string, string>> = {}): string {
	const tone = toneOf(text);
	const content = linesOf(text).map(escapeXml).join("<br>");
	return element(name, tone === undefined ? attributes : { ...attributes, class: tone }, [content]);
}
