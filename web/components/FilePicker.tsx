/** Lets an admin choose a file on the node, from the folders that the operator has allowed. */
import { useId, useRef, useState } from "preact/hooks";
import type { FileEntry } from "../../node/api/data/files.ts";
import { formatBytes, formatDate } from "../format.ts";
import { useQuery } from "../rpc/hooks.ts";
import { Field } from "./Field.tsx";
import { Code } from "./layout.tsx";
import { Loaded, Notice } from "./states.tsx";
import { Table } from "./Table.tsx";

const PAGE_ROWS = 8;

interface FilePickerProps {
	readonly label: string;
	/** The chosen file's absolute path, or undefined while the user is choosing. */
	readonly value: string | undefined;
	readonly onChange: (path: string | undefined) => void;
	/** Offers a field for any path while the operator has not set `data.folders`. */
	readonly allowsTyping?: boolean;
}

/** Render it only if `may("file.list")`. */
export function FilePicker({ label, value, onChange, allowsTyping }: FilePickerProps) {
	const roots = useQuery("file.list", {});
	const group = useRef<HTMLFieldSetElement>(null);
	const labelId = useId();
	// The button that had the focus disappears with each step.
	const keepFocus = () => group.current?.focus({ preventScroll: true });
	function choose(path: string | undefined): void {
		keepFocus();
		onChange(path);
	}

	if (roots.data === undefined) return <Loaded query={roots}>{() => null}</Loaded>;
	const { folders, isRestricted } = roots.data;
	if (allowsTyping && !isRestricted)
		return (
			<Field
				label={label}
				hint="Enter an absolute path on the node's machine. To choose from a list, ask the operator to set data.folders in node.yaml."
			>
				<input
					pattern="/.+"
					maxLength={4096}
					value={value}
					onInput={(event) => onChange(event.currentTarget.value || undefined)}
				/>
			</Field>
		);
	return (
		<fieldset ref={group} class="field file-picker" tabIndex={-1} aria-labelledby={labelId}>
			<strong id={labelId}>{label}</strong>
			{value === undefined && folders.length === 0 && <NoFolders />}
			{value === undefined && folders.length > 0 && (
				<Browser roots={folders} label={label} onOpen={keepFocus} onChoose={choose} />
			)}
			{value !== undefined && (
				<div class="row">
					<code>{value}</code>
					<button type="button" class="quiet" onClick={() => choose(undefined)}>
						Choose another file
					</button>
				</div>
			)}
		</fieldset>
	);
}

function NoFolders() {
	return (
		<>
			<Notice tone="neutral">
				No folders are available yet. Ask the node’s operator to list the folders that contain your data files
				in node.yaml, as shown below, and to restart the node.
			</Notice>
			<Code>{"data:\n  folders: [/srv/exports]"}</Code>
		</>
	);
}

function Browser(props: {
	readonly roots: readonly string[];
	readonly label: string;
	readonly onOpen: () => void;
	readonly onChoose: (path: string) => void;
}) {
	const { roots, label, onOpen, onChoose } = props;
	const top = roots.length === 1 ? roots : [];
	const [opened, setOpened] = useState<readonly string[]>(top);
	const folder = opened.at(-1);
	const listing = useQuery("file.list", { folder });
	function open(folders: readonly string[]): void {
		onOpen();
		setOpened(folders);
	}
	const renderName = ({ name, path, kind }: FileEntry) => (
		<button
			type="button"
			class="quiet"
			onClick={() => (kind === "file" ? onChoose(path) : open([...opened, path]))}
		>
			{kind === "file" ? name : `${name}/`}
		</button>
	);
	return (
		<div class="browser">
			<div class="row">
				{folder === undefined ? <span class="muted">Allowed folders</span> : <code>{folder}</code>}
				{opened.length > top.length && (
					<button type="button" class="quiet" onClick={() => open(opened.slice(0, -1))}>
						Back
					</button>
				)}
			</div>
			<Loaded query={listing}>
				{({ entries }) => (
					<Table
						key={folder}
						label={`${label}: files to choose from`}
						rows={entries}
						rowKey={({ path }) => path}
						pageSize={PAGE_ROWS}
						filterable={entries.length > PAGE_ROWS}
						empty="This folder has no files."
						columns={[
							{ title: "Name", value: ({ name }) => name, cell: renderName },
							{
								title: "Size",
								numeric: true,
								value: ({ sizeBytes }) => sizeBytes,
								cell: ({ sizeBytes }) => formatBytes(sizeBytes),
							},
							{
								title: "Modified",
								numeric: true,
								secondary: true,
								value: ({ modifiedAt }) => modifiedAt,
								cell: ({ modifiedAt }) => formatDate(modifiedAt),
							},
						]}
					/>
				)}
			</Loaded>
		</div>
	);
}
