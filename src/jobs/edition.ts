export { addEditionTag as stampEdition } from "./keys/editionTag.ts";
