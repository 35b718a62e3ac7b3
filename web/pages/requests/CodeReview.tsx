/** The code of a request: each file with its difference from the last approved version. */
import { Code, Section } from "../../components/index.ts";
import type { Request } from "./Decision.tsx";

const LINE_CLASSES: Readonly<Record<string, string>> = { "+": "added", "-": "removed" };
/** A longer difference is not colored, because an element for each line would freeze the page. */
const MAX_COLORED_LINES = 5000;

export function CodeReview({ trainer, code, previous, files }: NonNullable<Request["code"]>) {
	const compared =
		previous === undefined
			? "the first here"
			: `compared with ${previous.slice(0, 12)}, the last approved here`;
	return (
		<Section title="Code" description={`Trainer ${trainer}, version ${code.slice(0, 12)}, ${compared}.`}>
			{files.map(({ path, change, sizeBytes, text, difference }) => (
				<details key={path} class="code-file" open={change !== "same"}>
					<summary>
						<code>{path}</code> {change}, {sizeBytes} bytes
					</summary>
					{change === "same" ? <Code>{text}</Code> : <Difference text={difference} />}
					{change === "changed" && (
						<details>
							<summary>Whole file</summary>
							<Code>{text}</Code>
						</details>
					)}
				</details>
			))}
		</Section>
	);
}

function Difference({ text }: { readonly text: string }) {
	const lines = text.split("\n");
	if (lines.length > MAX_COLORED_LINES) return <Code>{text}</Code>;
	return (
		<pre>
			<code>
				{lines.map((line, index) => (
					<span key={index} class={LINE_CLASSES[line.charAt(0)]}>{`${line}\n`}</span>
				))}
			</code>
		</pre>
	);
}
