/** Renders a sweep report as a self-contained HTML page without scripts. */
import { GRID, INK, MUTED, SERIES, SHADE } from "../../charts/colors.ts";
import { type Attributes, element, escapeXml } from "../../charts/svg.ts";
import type { Conditions, Report, Table } from "./report.ts";
import { caveatsOf, sourceText, spaceText } from "./wording.ts";

const STYLE = `
body { font: 15px/1.5 system-ui, sans-serif; color: ${INK}; background: #fff; max-width: 56rem; margin: 2rem auto; padding: 0 1rem; overflow-wrap: break-word }
h1 { font-size: 1.7rem; line-height: 1.2 }
h2 { font-size: 1.1rem; margin: 2rem 0 .4rem; break-after: avoid }
.finding, .caveat { margin: 0; padding: .2rem .9rem; border-left: 4px solid ${SERIES[0]} }
.caveat { border-color: ${SERIES[1]} }
svg { display: block; width: 100%; height: auto; margin-top: 1.5rem }
section { overflow-x: auto; break-inside: avoid }
table { width: 100%; border-collapse: collapse; font-size: .88rem; font-variant-numeric: tabular-nums }
th, td { text-align: right; white-space: nowrap; padding: .3rem .6rem; border-bottom: 1px solid ${GRID} }
th { color: ${MUTED}; font-weight: 600; border-color: ${SHADE} }
tr > :first-child { text-align: left }
`;

export function htmlOf({ title, conditions, findings, svg = "", tables, method }: Report): string {
	return [
		'<!doctype html>\n<html lang="en">\n<head>\n<meta charset="utf-8">',
		'<meta name="viewport" content="width=device-width, initial-scale=1">',
		`<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">`,
		`${tagged("title", title)}\n<style>${STYLE}</style>\n</head>\n<body>\n<main>`,
		tagged("h1", title),
		...findings.map((finding) => tagged("p", finding, { class: "finding" })),
		...caveatsOf(conditions).map((caveat) => tagged("p", caveat, { class: "caveat" })),
		svg,
		...tables.map(tableOf),
		tagged("h2", "Method"),
		...[...conditionsText(conditions), ...method].map((paragraph) => tagged("p", paragraph)),
		"</main>\n</body>\n</html>\n",
	].join("\n");
}

function conditionsText(conditions: Conditions): string[] {
	const { jobs, group } = conditions;
	return [
		`Each trial runs the node's training code on ${sourceText(conditions)}, divided evenly among the participants, and is tested on separate records.`,
		...jobs.map(({ name, model, delta, who, space }) => {
			const sites =
				who.participants === 1
					? "one organization"
					: `${who.participants} participants, with noise sized for ${who.minimumSurvivors} survivors and ${who.corruption} corrupt`;
			return `${name}: ${model.replaceAll("_", " ")} with ${sites}; delta ${delta.toExponential()}. Swept: ${spaceText(space)}.`;
		}),
		...(group === undefined
			? []
			: [
					`The group gap is the difference in accuracy or mean error between the best and the worst group of "${group}". A classifier's group AUC gap is their difference in AUC, among the groups whose test records have more than one label.`,
				]),
	];
}

function tableOf({ title, headers, rows }: Table): string {
	const head = headers.map((header) => tagged("th", header, { scope: "col" })).join("");
	const body = rows.map((row) => `<tr>${row.map((cell) => tagged("td", cell)).join("")}</tr>`).join("\n");
	return `<section>${tagged("h2", title)}<table><thead><tr>${head}</tr></thead>\n<tbody>${body}</tbody></table></section>`;
}

function tagged(name: string, text: string, attributes: Attributes = {}): string {
	return element(name, attributes, [escapeXml(text)]);
}
