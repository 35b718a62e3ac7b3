/** The tables of a report, and the buttons that download it. */
import type { PrintedTable } from "../../src/jobs/results/presentation.ts";
import { JOB_REPORT_FORMATS, type JobReportFormat } from "../../src/jobs/results/reportFormats.ts";
import { Download } from "./Download.tsx";

export function ReportDownloads(props: {
	readonly fetchReport: (
		format: JobReportFormat,
	) => Promise<{ readonly name: string; readonly base64: string }>;
}) {
	async function fetchFile(format: JobReportFormat) {
		const { name, base64 } = await props.fetchReport(format);
		return { name, content: Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0)) };
	}
	return (
		<>
			{JOB_REPORT_FORMATS.map((format) => (
				<Download key={format} file={() => fetchFile(format)}>
					{format === "docx" ? "Word" : format.toUpperCase()}
				</Download>
			))}
		</>
	);
}

/** The order of the rows has a meaning, so the table cannot be sorted or paged. */
export function Printed({ table, label }: { readonly table: PrintedTable; readonly label: string }) {
	const indented = new Set(table.indented);
	const columns = [...table.columns.keys()];
	return (
		// biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be in reach of the keyboard (WCAG 2.1.1)
		<section class="scroll" tabIndex={0} aria-label={label}>
			<table class="job-printed">
				<caption>{table.title}</caption>
				<thead>
					<tr>
						{columns.map((at) => (
							<th key={at} scope="col">
								{table.columns[at]}
							</th>
						))}
					</tr>
				</thead>
				<tbody>
					{[...table.rows.entries()].map(([row, cells]) => (
						<tr key={row} class={indented.has(row) ? "indented" : ""}>
							<th scope="row">{cells[0]}</th>
							{columns.slice(1).map((at) => (
								<td key={at}>{cells[at]}</td>
							))}
						</tr>
					))}
				</tbody>
			</table>
		</section>
	);
}
