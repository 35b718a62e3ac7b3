/** A model card, as text and tables. */
import { Code, Facts, Section, Table } from "../../components/index.ts";
import { type Block, cardSections } from "./card.ts";

/** Longer nested lists, such as features, start collapsed. */
const MAX_UNFOLDED = 8;

export function ModelCard({ markdown }: { readonly markdown: string }) {
	const sections = cardSections(markdown).filter(({ blocks }) => blocks.length > 0);
	return (
		<Section title="Model card">
			{sections.map(({ title, blocks }) => (
				<div key={title} class="model-card">
					<h3>{title}</h3>
					<div class="stack">
						{blocks.map((block, at) => (
							<CardBlock key={at} block={block} label={`${title} ${at + 1}`} />
						))}
					</div>
				</div>
			))}
		</Section>
	);
}

function CardBlock({ block, label }: { readonly block: Block; readonly label: string }) {
	if (block.kind === "text") return <p>{block.text}</p>;
	if (block.kind === "heading") return <h4>{block.text}</h4>;
	if (block.kind === "code") return <Code>{block.lines.join("\n")}</Code>;
	if (block.kind === "list") {
		return (
			<ul>
				{block.items.map(({ text, inner }) => (
					<li key={text}>
						{inner.length === 0 ? (
							text
						) : (
							<details open={inner.length <= MAX_UNFOLDED}>
								<summary>{text}</summary>
								<ul>
									{inner.map((one) => (
										<li key={one}>{one}</li>
									))}
								</ul>
							</details>
						)}
					</li>
				))}
			</ul>
		);
	}
	const [head = [], ...rows] = block.rows;
	if (head.length === 2 && rows.length > 0) return <Facts facts={Object.fromEntries(rows)} />;
	if (rows.length === 1)
		return <Facts facts={Object.fromEntries(head.map((name, at) => [name, rows[0]![at]]))} />;
	return (
		<Table
			label={label}
			rows={rows}
			rowKey={(row) => row.join()}
			filterable={false}
			columns={head.map((title, at) => ({ title, cell: (row: string[]) => row[at] }))}
		/>
	);
}
