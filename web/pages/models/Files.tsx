/** Model downloads. The node exports a format only on request. */
import { useState } from "preact/hooks";
import { Download, fetchFile, Loaded, Notice, Section, Table } from "../../components/index.ts";
import { formatBytes } from "../../format.ts";
import { useQuery } from "../../rpc/hooks.ts";
import type { ResultOf } from "../../rpc/types.ts";

type Export = ResultOf<"model.export">;

const FORMATS: Readonly<Record<Export["format"], string>> = {
	onnx: "ONNX",
	tfjs: "TensorFlow.js",
	safetensors: "safetensors",
	xgboost: "XGBoost",
};

export function Files({ model }: { readonly model: ResultOf<"model.show"> }) {
	const [format, setFormat] = useState<Export["format"] | undefined>(undefined);
	const [personal, setPersonal] = useState(false);
	const exported = useQuery(
		"model.export",
		format && { job: model.analysis ? model.id : model.job, format, personal },
		{ once: true },
	);
	const buttons = model.formats.map((one) => (
		<button
			key={one}
			type="button"
			class={one === format ? "primary" : ""}
			aria-pressed={one === format}
			onClick={() => (one === format ? exported.refetch() : setFormat(one))}
		>
			{FORMATS[one]}
		</button>
	));
	return (
		<Section
			title="Download"
			description="Choose a format. Each download is recorded in the audit log."
			actions={buttons}
		>
			{model.personal && (
				<label>
					<input type="checkbox" checked={personal} onChange={() => setPersonal(!personal)} /> Use this
					organization's personalized model instead of the global model
				</label>
			)}
			{exported.data?.unfinishedWarning && <Notice tone="warning">{exported.data.unfinishedWarning}</Notice>}
			{format && (
				<Loaded query={exported}>
					{({ files }) => (
						<Table
							label="Files"
							rows={files}
							rowKey={({ path }) => path}
							pageSize={10}
							columns={[
								{
									title: "File",
									value: ({ name }) => name,
									cell: (file) => <Download file={() => fetched(file)}>{file.name}</Download>,
								},
								{ title: "SHA-256", cell: ({ sha256 }) => <code>{sha256}</code>, secondary: true },
								{ title: "Size", cell: ({ sizeBytes }) => formatBytes(sizeBytes), numeric: true },
							]}
						/>
					)}
				</Loaded>
			)}
		</Section>
	);
}

/**
 * Fetches a file and checks its hash. While a job is training, files from two rounds could otherwise be
 * mixed.
 */
async function fetched({ name, path, sha256 }: Export["files"][number]) {
	const content = await (await fetchFile(path)).arrayBuffer();
	const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", content));
	if (Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("") !== sha256)
		throw new Error("This file has changed since it was listed. Choose the format again.");
	return { name, content };
}
