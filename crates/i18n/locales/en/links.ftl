# Buyers who leave the straight path, and links that are followed late.

card-see-product = See the product


console-sale-more = More

cookies-blocked = Your browser blocks cookies
cookies-blocked-hint = You cannot log in or buy without them, because a cookie keeps you logged in. Allow cookies for this site, or open the link in another browser.

login-for-order = Log in to go on with your order.
login-for-payment = Your payment is not finished yet. Log in now to finish it, with the account that placed the order.

returned-checking = Your payment is being checked
returned-checking-hint = Do not pay again. You will get an e-mail when it is confirmed.
returned-elsewhere = To see your order, go back to the browser in which you placed it, or log in here.
returned-paid = Thank you, your payment went through
returned-unpaid = Your payment did not go through

successor-link = See the next drop
successor-shown = The drop in your link is over. This is the next one.

unfinished-another = Place a second order
unfinished-banner = You have an unfinished order.
unfinished-go-on = Go to your order
unfinished-repeated = You already have an order for this
unfinished-repeated-hint = It is not paid yet. Nothing more was ordered.
unfinished-without-script = Did you get one? See your orders.
successor-also = Also in another drop
