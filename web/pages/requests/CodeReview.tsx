/** The code of a request: each file with its difference from the last approved version. */
import { type CodeLine, linesOfDifference, linesOfFile, rowsOf } from "#src/jobs/codeLines.ts";
import { Section } from "../../components/index.ts";
import type { Request } from "./Decision.tsx";

/** A longer review is plain text in fixed rows, because an element for each line would freeze the page. */
const MAX_STYLED_LINES = 10_000;
const PLAIN_COLUMNS = 80;

export function CodeReview({ trainer, code, previous, files }: NonNullable<Request["code"]>) {
	const compared =
		previous === undefined
			? "with no previously approved version on this node"
			: `compared with ${previous.slice(0, 12)}, the last version approved on this node`;
	const lineCount = files.reduce(
		(sum, { text, difference }) => sum + (text + difference).split("\n").length,
		0,
	);
	const Listing = lineCount > MAX_STYLED_LINES ? PlainListing : StyledListing;
	return (
		<Section title="Code" description={`Trainer ${trainer}, version ${code.slice(0, 12)}, ${compared}.`}>
			{files.map(({ path, change, sizeBytes, text, difference }) => (
				<details key={path} class="code-file" open={change !== "same"}>
					<summary>
						<code>{path}</code> {change}, {sizeBytes} bytes
					</summary>
					<Listing lines={change === "same" ? linesOfFile(text) : linesOfDifference(difference)} />
					{change === "changed" && (
						<details>
							<summary>Whole file</summary>
							<Listing lines={linesOfFile(text)} />
						</details>
					)}
				</details>
			))}
		</Section>
	);
}

function PlainListing({ lines }: { readonly lines: readonly CodeLine[] }) {
	return (
		<pre class="code-rows">
			<code>{lines.flatMap((line) => rowsOf(line, PLAIN_COLUMNS)).join("\n")}</code>
		</pre>
	);
}

function StyledListing({ lines }: { readonly lines: readonly CodeLine[] }) {
	return (
		<pre>
			<code>
				{lines.map(({ gutter, text, change = "" }, index) => (
					<span key={index} class={`code-line ${change}`}>
						<span class="code-gutter">{gutter}</span>
						<span class="code-text">{`${text}\n`}</span>
					</span>
				))}
			</code>
		</pre>
	);
}
