// Hands the buyer to the form of the payment provider, which sends them on to `done`.

const checkout = document.querySelector("#checkout");
const button = checkout.querySelector("button");
const refusal = checkout.querySelector(".refused");
const { provider, clientKey, clientSecret, orderId, amount, taxFree, name, email, done, back } = checkout.dataset;

// Each prepares its form, and returns what the button does.
const providers = {
  toss() {
    const payment = TossPayments(clientKey).payment({ customerKey: TossPayments.ANONYMOUS });
    return () =>
      payment.requestPayment({
        method: "CARD",
        amount: { currency: "KRW", value: Number(amount) },
        orderId,
        ...(taxFree && { taxFreeAmount: Number(taxFree) }),
        orderName: name,
        customerEmail: email,
        successUrl: location.origin + done,
        failUrl: location.origin + back,
      });
  },
  stripe() {
    const stripe = Stripe(clientKey, { locale: document.documentElement.lang });
    const theme = matchMedia("(prefers-color-scheme: dark)").matches ? "night" : "stripe";
    const elements = stripe.elements({ clientSecret, appearance: { theme } });
    const form = elements.create("payment");
    // Stripe has canceled the payment, or refuses the key. Choosing it again makes a new payment.
    form.on?.("loaderror", () => {
      refusal.hidden = false;
      button.disabled = true;
    });
    form.mount("#card");
    return async () => {
      const { error } = await stripe.confirmPayment({ elements, confirmParams: { return_url: location.origin + done } });
      // The money was set aside at an earlier try, whose way back was lost.
      if (error?.payment_intent?.status === "requires_capture") location.assign(done);
      else if (error) throw error;
    };
  },
};

try {
  const pay = providers[provider]();
  button.disabled = false;
  button.onclick = async () => {
    button.disabled = refusal.hidden = true;
    checkout.toggleAttribute("data-paying", true);
    await pay().catch(({ message }) => {
      Object.assign(refusal, { textContent: message, hidden: false });
      checkout.toggleAttribute("data-paying", false);
    });
    button.disabled = false;
  };
} catch {
  refusal.hidden = false;
}
