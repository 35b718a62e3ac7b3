/** The control of one field of a form. */
import { useId, useState } from "preact/hooks";
import { Field, Sentence } from "../../components/index.ts";
import { formatCount } from "../../format.ts";
import type { FormField, Options, Typed } from "./fields.ts";

/** A longer list gets a search field. */
const MAX_UNSEARCHED = 16;

interface Props {
	readonly field: FormField;
	readonly error: string | undefined;
	readonly onChange: (value: FormField["value"]) => void;
}

/** A grid of fields whose values the node checks only when they are sent. */
export function Inputs(props: {
	readonly fields: readonly FormField[];
	readonly update: (change: (before: Typed) => Typed) => void;
}) {
	return (
		<div class="fields">
			{props.fields.map((field) => (
				<Input
					key={field.key}
					field={field}
					error={undefined}
					onChange={(value) => props.update((before) => ({ ...before, [field.key]: value }))}
				/>
			))}
		</div>
	);
}

export function Input(props: Props) {
	const { field, error, onChange } = props;
	const { label, hint, options, value, isWide } = field;
	if (typeof value !== "string") return <Checklist {...props} options={options!} chosen={value} />;
	return (
		<div class={isWide ? "wide" : ""}>
			<Field label={label} hint={hint && <Sentence text={hint} />} error={error}>
				{options ? (
					<select value={value} onChange={(event) => onChange(event.currentTarget.value)}>
						{Array.from(options, ([option, name]) => (
							<option key={option} value={option}>
								{name}
							</option>
						))}
					</select>
				) : (
					<input
						value={value}
						autocomplete="off"
						autocapitalize="none"
						spellcheck={false}
						onInput={(event) => onChange(event.currentTarget.value)}
					/>
				)}
			</Field>
		</div>
	);
}

/** Its buttons act on the options that the search shows. */
function Checklist({
	field: { label, hint },
	options,
	chosen,
	error,
	onChange,
}: Props & { readonly options: Options; readonly chosen: readonly string[] }) {
	const id = useId();
	const [search, setSearch] = useState("");
	const isSearchable = options.size > MAX_UNSEARCHED;
	const folded = (text: string) => text.normalize("NFKC").toLowerCase();
	const shown = [...options.keys()].filter(
		(one) => !isSearchable || folded(options.get(one)!).includes(folded(search)),
	);
	const add = (values: readonly string[]) => onChange([...new Set([...chosen, ...values])]);
	const remove = (values: readonly string[]) => onChange(chosen.filter((one) => !values.includes(one)));

	return (
		<fieldset class="field wide checklist" aria-labelledby={id} aria-describedby={`${id}-note`}>
			<div class="row">
				<span id={id}>{label}</span>
				<span class="muted">
					{formatCount(chosen.length)} of {formatCount(options.size)}
				</span>
				{isSearchable && (
					<input
						type="search"
						aria-label="Search"
						placeholder="Search"
						value={search}
						onInput={(event) => setSearch(event.currentTarget.value)}
					/>
				)}
				<button type="button" class="quiet" onClick={() => add(shown)}>
					All
				</button>
				<button type="button" class="quiet" onClick={() => remove(shown)}>
					None
				</button>
			</div>
			<div class="options">
				{shown.map((one) => (
					<label key={one}>
						<input
							type="checkbox"
							checked={chosen.includes(one)}
							onChange={(event) => (event.currentTarget.checked ? add : remove)([one])}
						/>
						<bdi>{options.get(one)}</bdi>
					</label>
				))}
				{shown.length === 0 && <span class="muted">Nothing matches.</span>}
			</div>
			<small id={`${id}-note`} class={error === undefined ? "muted" : "invalid"} aria-live="polite">
				{error ?? hint}
			</small>
		</fieldset>
	);
}
