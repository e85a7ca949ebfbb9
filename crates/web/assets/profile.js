// Shortcuts in the form of the shop's profile: this browser's time zone and address, and a colour
// picker. The form works without them.

/**
 * Puts a button below a field that fills in a value, for as long as the field has another.
 * @param {HTMLInputElement | HTMLSelectElement} field
 * @param {string} value
 * @param {string} label
 */
function offer(field, value, label) {
  const button = document.createElement("button");
  Object.assign(button, { type: "button", className: "quiet", textContent: label.replace("{}", value) });
  const update = () => (button.hidden = field.value === value);
  button.addEventListener("click", () => {
    field.value = value;
    field.focus();
    update();
  });
  field.addEventListener("input", update);
  field.closest(".field")?.append(button);
  update();
}

/**
 * Puts a picker beside the field of a colour. It cannot replace the field, because it cannot be empty.
 * @param {HTMLInputElement} field
 * @param {string} label
 */
function addPicker(field, label) {
  const picker = Object.assign(document.createElement("input"), { type: "color", ariaLabel: label });
  const follow = () => /^#[0-9a-f]{6}$/i.test(field.value) && (picker.value = field.value);
  field.addEventListener("input", follow);
  picker.addEventListener("input", () => (field.value = picker.value));
  const row = Object.assign(document.createElement("div"), { className: "colour" });
  const labelled = field.closest("label") ?? field;
  labelled.before(row);
  row.append(labelled, picker);
  follow();
}

const form = document.querySelector("form[data-offer]");
if (form instanceof HTMLFormElement) {
  const { offer: use = "", zone = "", pick = "" } = form.dataset;
  const [zones, url, colour] = ["time_zone", "url", "accent_color"].map((name) => form.elements.namedItem(name));
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
  if (zones instanceof HTMLSelectElement && [...zones.options].some(({ value }) => value === timeZone)) offer(zones, timeZone, zone);
  if (url instanceof HTMLInputElement && !url.value) offer(url, location.origin, use);
  if (colour instanceof HTMLInputElement) addPicker(colour, pick);
}
